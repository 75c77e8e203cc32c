/**
 * If one ALTER rebuilds a parent and renames it or its key's column, a MySQL source may lose track of the children. It then stops
 * cascading, which no binlog or definition shows, while the target goes on.
 */
import { type AlterChange, findColumn, quoteTable, statementRenames, type TableDefinition, type TrackedChange } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { holdsAllValues } from "../../target/core/type-room.ts";
import { readForeignKeys } from "../../target/foreign-keys.ts";
import { renamesAndChanges } from "../ddl/core/renames-first.ts";
import type { DdlHandlerOptions } from "../ddl/ddl-options.ts";
import type { LoggedDdl } from "../ddl/logged-ddl.ts";
import { renamesParent } from "../ddl/rebuilt/renamed-keys.ts";
import { isCascading } from "../rows/core/foreign-key-roles.ts";

/** Call after the statement has run in the target. */
export async function warnOfLostCascades(
  options: DdlHandlerOptions,
  changes: readonly TrackedChange[],
  logged: LoggedDdl,
  signal: AbortSignal,
): Promise<void> {
  const { flavor, tables, tracker, router, target, foldName, definitions } = options;
  const [alter] = flavor === "mysql" && logged.outline?.what === "alter table" ? (logged.tryStatements() ?? []) : [];
  if (alter?.kind !== "alterTable" || !renamesAndChanges(alter)) return;
  const { schema = logged.event.schema, name } = statementRenames(alter)[0]?.to ?? alter.table;
  const before = changes.find((change) => change.kind === "tableAltered")?.before;
  if (!alter.changes.some((change) => mayRebuild(change, before, tracker.table(schema, name)))) return;
  if (!(await renamesParent(options, alter, logged.event.schema, signal))) return;
  if (await tables.hasLoggedCascades(await options.source(), signal)) return;
  const route = router.route(schema, name);
  const nameOf = (inSchema: string, table: string) => foldName(quoteTable(inSchema, table));
  const reason = `one ALTER renamed and changed its parent ${quoteTable(schema, name)}, after which InnoDB in the source may no longer cascade`;
  for (const { child, parent, onDelete, onUpdate } of await readForeignKeys(target, nameOf, signal))
    if (parent === nameOf(route.schema, route.table) && isCascading([onDelete, onUpdate]))
      definitions.warn(`${child} ${reason}`, () => dmErrors.rowsInDoubt([child, reason]));
}

function mayRebuild(change: AlterChange, before: TableDefinition | undefined, after: TableDefinition | undefined): boolean {
  if (change.kind !== "changeColumn") return !/^(?:rename|addIndex$|dropIndex$|alter)/.test(change.kind);
  const [old, now] = [findColumn(before?.columns ?? [], change.from), findColumn(after?.columns ?? [], change.column.name)];
  if (old === undefined || now === undefined || change.position !== undefined) return true;
  return old.nullable !== now.nullable || !holdsAllValues(old.type, now.type) || !holdsAllValues(now.type, old.type);
}
