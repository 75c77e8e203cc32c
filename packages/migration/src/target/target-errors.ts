/** Failures of a target transaction that the retry loop must distinguish, and the form in which they are reported. */
import { isCodedError } from "@skein/base";
import { MysqlConnectionError, MysqlServerError } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { statementHead } from "./core/classify.ts";

/** The outcome of a COMMIT is not known. */
export class UnknownOutcome extends Error {
  /** The server's number for the connection. */
  readonly session: number;

  constructor(session: number, cause: unknown) {
    super("the connection was lost during COMMIT", { cause });
    this.session = session;
    this.name = "UnknownOutcome";
  }
}

/** Which statement the server refused. */
export class StatementFailure extends Error {
  readonly statement: string;

  constructor(statement: string, cause: unknown) {
    super("a statement failed", { cause });
    this.name = "StatementFailure";
    this.statement = statement;
  }
}

const duplicateEntry = 1062;
const unknownSchema = 1049;
const unknownColumn = 1054;
const unknownTable = 1146;
const deadlock = 1213;
const noBinlog = 1381;

/** A server's refusal, whether it was thrown as it is or as the cause of a coded error. */
export function refusalIn(error: unknown): MysqlServerError | null {
  if (error instanceof MysqlServerError) return error;
  return error instanceof Error && error.cause instanceof MysqlServerError ? error.cause : null;
}

/** The server's refusal of a duplicate key, if that is what the error is. */
export function duplicateIn(error: unknown): MysqlServerError | null {
  const refusal = refusalIn(error);
  return refusal?.errno === duplicateEntry ? refusal : null;
}

export function isMissingTable(error: unknown): boolean {
  const errno = refusalIn(error)?.errno;
  return errno === unknownTable || errno === unknownSchema;
}

/** The table has changed under its reader: its schema, itself, a column or an index is gone, or it has another definition. */
export function isStructureChange(error: unknown): boolean {
  return error instanceof MysqlServerError && [unknownSchema, unknownTable, unknownColumn, 1072, 1176, 1412].includes(error.errno);
}

const unreadable: ReadonlySet<number> = new Set([144, 145, 1016, 1017, 1030, 1033, 1034, 1035, 1168, 1194, 1195, 1286, 1812, 1877, 1932]);

/** Files that are missing or damaged, an engine that is not there, a MERGE table that does not fit what it shows. */
export const isUnreadableTable = (error: unknown): error is MysqlServerError =>
  error instanceof MysqlServerError && unreadable.has(error.errno);

export const isMissingColumn = (error: unknown): boolean => refusalIn(error)?.errno === unknownColumn;

export const isDeadlock = (error: unknown): boolean => refusalIn(error)?.errno === deadlock;

export const isWithoutBinlog = (error: unknown): boolean => refusalIn(error)?.errno === noBinlog;

/** The account lacks a privilege on a schema, a table or a column. */
export const isDenied = (error: unknown): boolean => [1044, 1142, 1143].includes(refusalIn(error)?.errno ?? 0);

/** A MERGE table without its parts is there, and no server reads or writes it. */
export function nullWhenClosed(error: unknown): null {
  if (refusalIn(error) !== null) return null;
  throw error;
}

/** An error of the drivers in the product's form; coded ones and aborts pass. */
export function codedTargetError(error: unknown, statement: string): unknown {
  if (isCodedError(error)) return error;
  if (error instanceof MysqlServerError) return dmErrors.databaseExecute([statementHead(statement)], error);
  if (error instanceof MysqlConnectionError) return dmErrors.databaseDriver([], error);
  return error;
}

/** The transaction is rolled back and repeated: another writer came between a look at the target and a write. */
export class Overtaken extends Error {}
