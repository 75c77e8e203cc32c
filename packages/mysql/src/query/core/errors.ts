import type { ByteString } from "../../core/value.ts";

/** Why a statement was not parsed, with the error number and state that a MySQL client expects. */
export class SqlParseError extends Error {
  readonly errno: number;
  readonly sqlState: string;

  constructor(errno: number, sqlState: string, message: string) {
    super(message);
    this.name = "SqlParseError";
    this.errno = errno;
    this.sqlState = sqlState;
  }
}

export const parseErrors = {
  syntax: (why: string, near: string, line: number) =>
    new SqlParseError(1064, "42000", `You have an error in your SQL syntax: ${why} near '${near}' at line ${line}`),
  wrongUsage: (first: string, second: string) => new SqlParseError(1221, "HY000", `Incorrect usage of ${first} and ${second}`),
  unsupported: (feature: string) => new SqlParseError(1235, "42000", `This server does not support ${feature}`),
  derivedWithoutAlias: () => new SqlParseError(1248, "42000", "Every derived table must have its own alias"),
  invalidText: (bytes: ByteString) =>
    new SqlParseError(
      1300,
      "HY000",
      `Invalid utf8mb4 character string: '${Buffer.from(bytes.slice(0, 32), "latin1").toString("hex")}'; write binary values as 0x literals`,
    ),
  variableInView: () => new SqlParseError(1351, "HY000", "View's SELECT contains a variable or parameter"),
  tooManyParameters: (max: number) => new SqlParseError(1390, "HY000", `Prepared statement contains more than ${max} placeholders`),
  tooDeep: (max: number) => new SqlParseError(1436, "HY000", `The statement is nested more than ${max} levels deep; simplify or split it`),
  tooManyTokens: (max: number) =>
    new SqlParseError(3170, "HY000", `The statement has more than ${max} tokens; split it, or use LOAD DATA LOCAL for bulk data`),
};
