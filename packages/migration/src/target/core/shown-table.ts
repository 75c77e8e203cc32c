import type { ByteString, ResultSet } from "@skein/mysql";
import { textOf } from "./meta-tables.ts";

const binaryDefault = /^( {2}`(?:[^`]|``)+` (?:var)?binary\(\d+\)[^'\n]* DEFAULT )'((?:[^'\\]|''|\\.)*)'/gm;
const unescaped: Readonly<Record<string, string>> = { 0: "\0", n: "\n", r: "\r", Z: "\x1a" };

/** Decodes the result of SHOW CREATE TABLE. MariaDB prints binary defaults as raw bytes, which need not be UTF-8. */
export function shownTable(bytes: ByteString): string {
  return textOf(
    bytes.replaceAll(binaryDefault, (whole, head: string, literal: string) => {
      if (!/[\x80-\xff]/.test(literal)) return whole;
      const value = literal.replaceAll(/['\\](.)/g, (_, escaped: string) => unescaped[escaped] ?? escaped);
      return `${head}0x${Buffer.from(value, "latin1").toString("hex")}`;
    }),
  );
}

/** Null if the name belongs to a view. */
export function tableText({ columns, rows }: Pick<ResultSet, "columns" | "rows">): string | null {
  return columns[0]?.name === "View" ? null : (rows[0]?.[1] ?? null);
}
