/** Another version, or a table with another history, may not be able to run an ALTER as gently as the source did. */
import type { ServerFlavor } from "@skein/mysql";
import { refusalIn } from "../../target/target-errors.ts";
import { unmetDemandErrors, withoutDemands } from "./core/alter-demands.ts";

/** Runs the statement, and once more without its ALGORITHM and LOCK if the target cannot honour them. */
export async function retryWithoutDemands<T>(
  sql: string,
  dialect: { readonly flavor: ServerFlavor; readonly sqlMode?: string },
  run: (sql: string) => Promise<T>,
): Promise<T> {
  try {
    return await run(sql);
  } catch (error) {
    const relaxed = unmetDemandErrors.includes(refusalIn(error)?.errno ?? 0) ? withoutDemands(sql, dialect) : sql;
    if (relaxed === sql) throw error;
    return await run(relaxed);
  }
}
