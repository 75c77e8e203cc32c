/**
 * If a statement with several rows meets a duplicate key, MySQL 9 leaves the earlier rows out of a full-text index. Rows are too many
 * to send one by one, so the index is built again.
 */
import { isUnique, quoteTable } from "@skein/mysql";
import type { PlaceName } from "../../sync/ddl/core/written-statement.ts";
import { commentVersion } from "../../sync/ddl/server-defaults.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import { hasFullText } from "../core/row-rules.ts";
import { runOwnAlter } from "./own-alters.ts";
import { asInSource, type TargetTablePlace } from "./structures.ts";

/** The first release that may have the fault. */
const faultySince = 80_100;

/** Call when all rows are written. Those of a new table can collide only on a second unique key, unless it has `otherWriters`. */
export async function finishFullText(target: Target, place: TargetTablePlace, otherWriters: boolean, signal: AbortSignal): Promise<void> {
  const keys = place.definition.indexes.filter(isUnique);
  const keysMin = place.isNew && !otherWriters ? 2 : 1;
  if (hasFullText(place.definition) && keys.length >= keysMin) await rebuildFullText(target, place.definition, signal);
}

/** Does nothing in a server without the fault. */
export async function rebuildFullText(target: Target, table: PlaceName, signal: AbortSignal): Promise<void> {
  if (target.flavor !== "mysql" || target.isTiDB || commentVersion(target.serverVersion) < faultySince) return;
  await runOwnAlter(target, table, bytesOf(`ALTER TABLE ${quoteTable(table.schema, table.name)} FORCE`), {
    signal,
    assignments: asInSource,
  });
}
