/** Which tables a copy has to do. The list grows while it runs, since the source may get new ones. */

import { type Connection, quoteTable } from "@skein/mysql";
import type { TableFilter } from "../../filter/core/table-filter.ts";
import { checkOtherShards } from "../checks/lost-shards.ts";
import { claimPlans } from "../copy-plans.ts";
import type { CopyRun } from "../copy-run.ts";
import { type CopyTableRow, saveAll } from "../copy-store.ts";
import { whereOf } from "../core/extra-args.ts";
import { takesSequences } from "../core/row-rules.ts";
import { listTables, type SourceTable } from "../source/source.ts";
import { sourceWork } from "../source/source-link.ts";
import { registerTargets } from "./register-targets.ts";
import { createEmptySchemas, forgetTable } from "./table-place.ts";

const nameOf = ({ schema, table }: { readonly schema: string; readonly table: string }) => quoteTable(schema, table);

/** Adds the tables that the run does not know yet, also to those `stored` in the target. Returns all that the source has now. */
export async function registerTables(
  run: CopyRun,
  connection: Connection,
  stored: readonly CopyTableRow[],
  filter: TableFilter,
  signal: AbortSignal,
): Promise<SourceTable[]> {
  const { target, store } = run;
  const listed = await sourceWork(() => listTables(connection, signal, { withEstimates: true }), signal);
  const wanted = listed.filter(
    ({ schema, table, kind }) => filter.tableAllowed(schema, table) && (kind !== "sequence" || takesSequences(target)),
  );
  for (const { schema, table } of wanted) run.refuseOwnSource?.(schema, table);
  await createEmptySchemas(run, wanted, filter, connection, signal);
  const storedNames = new Set(stored.map(nameOf));
  const fresh = wanted.filter((table) => !storedNames.has(nameOf(table)));
  await saveAll(
    target,
    fresh.map(({ schema, table }) => store.registerTable(schema, table)),
  );
  const all = fresh.length > 0 ? await store.tables(signal) : stored;
  // The task may have been started again with fewer tables. Their progress stays, in case they return.
  const known = all.filter(({ schema, table }) => schema !== "" && filter.tableAllowed(schema, table));
  const formerCount = run.tables.length;
  const formerNames = new Set(run.tables.map(nameOf));
  const listedByName = new Map(listed.map((table) => [nameOf(table), table]));
  for (const row of known) {
    if (formerNames.has(nameOf(row))) continue;
    const facts = listedByName.get(nameOf(row));
    run.tables.push({
      schema: row.schema,
      table: row.table,
      kind: facts?.kind ?? "table",
      route: run.router.route(row.schema, row.table),
      rowsEstimate: facts?.rowsEstimate ?? row.rows,
      bytesEstimate: facts?.bytesEstimate ?? row.bytes,
      createdAt: facts?.createdAt ?? "",
      row,
      state: { kind: row.state === "finished" || row.state === "gone" ? "finished" : "parked" },
      rows: row.rows,
      bytes: row.bytes,
      restarts: 0,
      reading: null,
      snapshot: null,
      readIn: null,
    });
  }
  run.byTarget = Map.groupBy(run.tables, ({ route }) => nameOf(route));
  const places = run.tables.map(({ route, kind, row, rows }) => ({
    route,
    isFresh: kind === "table" && row.state === "waiting" && rows === 0,
  }));
  await registerTargets(run, places, signal);
  await checkOtherShards(
    run,
    run.tables.filter(({ state, rows }) => state.kind !== "finished" && rows === 0),
    signal,
  );
  const planned = run.tables.slice(formerCount).map((of) => ({ ...of, of, hasRows: of.rows > 0 }));
  await claimPlans(target, planned, { where: whereOf(run.config), forget: ({ of }, hasMoved) => forgetTable(run, of, hasMoved) }, signal);
  return listed;
}
