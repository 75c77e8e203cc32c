/** The name of a check is unique per table in MariaDB, but per schema in MySQL and TiDB. */
import { quoteIdentifier } from "@skein/mysql";
import { refusalIn } from "./target-errors.ts";

const duplicateCheckName = 3822;

/** Runs a translated statement, and lets the target name each check whose name another table has taken. */
export async function withFreeCheckNames<T>(sql: string, run: (sql: string) => Promise<T>): Promise<T> {
  try {
    return await run(sql);
  } catch (error) {
    const refusal = refusalIn(error);
    const taken = refusal?.errno === duplicateCheckName ? /'(.*)'/s.exec(refusal.serverMessage)?.[1] : undefined;
    const unnamed = taken === undefined ? sql : sql.replace(`CONSTRAINT ${quoteIdentifier(taken)} CHECK`, "CHECK");
    if (unnamed === sql) throw error;
    return await withFreeCheckNames(unnamed, run);
  }
}
