/**
 * If a statement with several rows meets a duplicate key, MySQL 9 leaves the earlier rows out of a full-text index. Rows are too many
 * to send one by one, so the index is built again.
 */
import type { TableDefinition } from "@skein/mysql";
import { commentVersion } from "../sync/server-defaults.ts";
import type { Target } from "../target/target.ts";
import { asInSource, type TargetTablePlace } from "./structures.ts";

/** The first release that may have the fault. */
const faultySince = 80_100;

/** Call when all rows are written. Those of a new table can collide only on a second unique key, unless it has `otherWriters`. */
export async function rebuildFullText(target: Target, place: TargetTablePlace, otherWriters: boolean, signal: AbortSignal): Promise<void> {
  if (target.flavor !== "mysql" || target.isTiDB || commentVersion(target.serverVersion) < faultySince) return;
  const count = (...kinds: TableDefinition["indexes"][number]["kind"][]) =>
    place.definition.indexes.filter(({ kind }) => kinds.includes(kind)).length;
  const keysMin = place.isNew && !otherWriters ? 2 : 1;
  if (count("fulltext") === 0 || count("primary", "unique") < keysMin) return;
  await target.ddl(`ALTER TABLE ${place.name} FORCE`, { signal, assignments: asInSource });
}
