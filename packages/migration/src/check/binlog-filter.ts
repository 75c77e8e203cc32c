/** `binlog-do-db` and `binlog-ignore-db` of a source. */
import { anyCase, type Connection, logStatus } from "@skein/mysql";

export interface BinlogFilter {
  /** The server prints them with commas, so one name that has a comma looks like two. */
  readonly only: readonly string[];
  readonly without: readonly string[];
  /** Whether rows of the schema are logged. Its name is as the connection returns names. */
  logs(schema: string): boolean;
}

/** Null if the source has no binlog. */
export async function readBinlogFilter(source: Connection, signal: AbortSignal): Promise<BinlogFilter | null> {
  const status = await logStatus(source, signal);
  if (status === undefined) return null;
  const list = (name: string) =>
    (status[name] ?? "")
      .split(",")
      .map((part) => part.trim())
      .filter((part) => part !== "");
  const [only, without] = [list("Binlog_Do_DB"), list("Binlog_Ignore_DB")];
  // MariaDB compares these names exactly, whatever it does with others.
  const mayFold = source.flavor === "mysql" && only.length + without.length > 0;
  const folds = mayFold && (await source.query("SELECT @@lower_case_table_names", signal)).rows[0]?.[0] !== "0";
  const has = (names: readonly string[], schema: string) =>
    names.some((name) => (folds ? anyCase(name) === anyCase(schema) : name === schema));
  return { only, without, logs: (schema) => (only.length > 0 ? has(only, schema) : !has(without, schema)) };
}
