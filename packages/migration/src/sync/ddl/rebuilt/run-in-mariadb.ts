/** Runs a translated statement of MySQL, and makes up for what MariaDB does to a table unasked. */
import { type DdlStatement, quoteTable } from "@skein/mysql";
import { nextNumberOf } from "../../../copy/core/counter-text.ts";
import { counterAlter } from "../../../copy/core/own-alter-text.ts";
import { runOwnAlter } from "../../../copy/tables/own-alters.ts";
import { asInSource } from "../../../copy/tables/structures.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import type { Target } from "../../../target/target.ts";
import { refusalIn } from "../../../target/target-errors.ts";

const invalidDefault = 1067;

export async function runInMariadb(
  target: Target,
  routed: DdlStatement,
  assignments: readonly string[],
  run: (assignments: readonly string[]) => Promise<boolean>,
  signal: AbortSignal,
): Promise<boolean> {
  const execute = () =>
    run(assignments).catch((error: unknown) => {
      // It gives a NOT NULL column with ON UPDATE a zero default, and then refuses that in MySQL's usual mode.
      if (refusalIn(error)?.errno !== invalidDefault) throw error;
      return run(assignments.map((each) => each.replace(/NO_ZERO_DATE,|,?NO_ZERO_DATE/, "")));
    });
  if (routed.kind !== "alterTable" || !routed.changes.some(({ kind }) => kind.endsWith("Partition"))) return await execute();
  // When a partition loses its rows, it counts on from the highest id that is left, and would issue the lost ones again.
  const place = { schema: routed.table.schema ?? "", name: routed.table.name };
  const table = bytesOf(quoteTable(place.schema, place.name));
  const counter = async () => nextNumberOf((await target.query(`SHOW CREATE TABLE ${table}`, signal)).rows[0]?.[1] ?? "");
  const before = await counter();
  const isNew = await execute();
  if (before > 0n && (await counter()) < before)
    await runOwnAlter(target, place, bytesOf(counterAlter(place, before)), { signal, assignments: asInSource });
  return isNew;
}
