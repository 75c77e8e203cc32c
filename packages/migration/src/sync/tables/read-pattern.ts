/** A table that is not migrated, but that a migrated one is made `LIKE`. */
import type { World } from "@skein/base";
import type { TableDefinition } from "@skein/mysql";
import type { DbConfig } from "../../config/subtask-config.ts";
import { openSource, readDefinition } from "../../copy/source/source.ts";
import { pastDeadlocks } from "../../target/show-create.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";

/** Reads as the copy does, since a text connection garbles binary defaults. Null if the source has no such table. */
export async function readPattern(
  world: World,
  from: DbConfig,
  { schema, name }: PlaceName,
  signal: AbortSignal,
): Promise<TableDefinition | null> {
  await using source = await openSource(world, from, signal);
  return (await pastDeadlocks(() => readDefinition(source, schema, name, signal)))?.definition ?? null;
}
