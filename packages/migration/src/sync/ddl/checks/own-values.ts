/** A column that only the target has holds the only copy of its values, and the source's statements know nothing of it. */
import { type AlterTable, findColumn, partitionNames, quoteIdentifier, type StatementOutline } from "@skein/mysql";
import { nameOf } from "../../../compare/core/compared-table.ts";
import { dmErrors } from "../../../errors.ts";
import { hasRows } from "../../../live/servers.ts";
import { tableName } from "../../../shard/core/group.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import { existingName } from "../core/conditional-changes.ts";
import { keepsTarget, type Rename, renamesOf } from "../core/rename-evidence.ts";
import { concernedNames, type PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";

/** Their names in lower case. None while the source's structure is unknown. */
export async function ownColumns(
  { tables, router }: DdlHandlerOptions,
  { schema, name }: PlaceName,
  signal: AbortSignal,
): Promise<string[]> {
  const source = tables.isWanted(schema, name) ? tables.current(schema, name) : null;
  if (source === null) return [];
  const route = router.route(schema, name);
  const there = await tables.targetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
  const extracted = new Set(route.extracted.map(({ column }) => column.toLowerCase()));
  return (there?.columns ?? [])
    .filter((column) => column.generated === undefined && findColumn(source.columns, column.name) === undefined)
    .map((column) => column.name.toLowerCase())
    .filter((column) => !extracted.has(column));
}

/** Whether a clause with MariaDB's IF EXISTS, which did nothing in the source, would drop or change such a column or a kept partition. */
export async function meetsOwnValues(
  options: DdlHandlerOptions,
  table: PlaceName,
  alter: AlterTable,
  signal: AbortSignal,
): Promise<boolean> {
  const conditional = alter.changes.filter((change) => "ifExists" in change);
  const columns = conditional.flatMap((change) => (change.kind.includes("Column") ? (existingName(change)?.toLowerCase() ?? []) : []));
  if (columns.length > 0 && (await ownColumns(options, table, signal)).some((column) => columns.includes(column))) return true;
  const dropped = conditional.flatMap((change) => (change.kind === "dropPartition" ? change.names : []));
  const source = options.tables.current(table.schema, table.name);
  // Without kept rows, a partition that the source seems to lack is one that it has added by itself.
  if (source === null || options.omissions.causesOf(table).length === 0) return false;
  const known = new Set(partitionNames(source.partitioning ?? "").map((name) => name.toLowerCase()));
  return dropped.some((name) => !known.has(name.toLowerCase()));
}

/** A swap gives a name away and takes it again within a few statements. */
const formerNamesMax = 1000;

interface FormerTable {
  readonly columns: readonly string[];
  /** What it is called now; null if it was dropped. */
  name: string | null;
  /** The table that was created under its former name. */
  successor?: PlaceName;
}

/** Notices that a table with such columns is replaced by another, as when the source rebuilds it under a new name. */
export class ReplacedColumns {
  readonly #options: DdlHandlerOptions;
  /** By the quoted names that they have lost, oldest first. */
  readonly #former = new Map<string, FormerTable>();

  constructor(options: DdlHandlerOptions) {
    this.#options = options;
  }

  /** Call before a statement runs in the target for the first time. */
  async watch(outline: StatementOutline, defaultSchema: string, signal: AbortSignal): Promise<void> {
    const { online, router } = this.#options;
    const named = concernedNames(outline, defaultSchema);
    if (outline.what.startsWith("create table")) for (const table of named) this.#create(table);
    if (outline.what === "drop table") for (const table of named) await this.#drop(table, signal);
    const renames = renamesOf(outline, defaultSchema);
    // The target runs the tool's ALTER instead.
    if (renames.some(({ from, to }) => online?.isToolRename(from.schema, from.name, to.name) === true)) return;
    /** For a name that an earlier pair has given, the one that its table still has in the target. */
    const origins = new Map<string, PlaceName>();
    for (const { from, to } of renames.filter((rename) => !keepsTarget(router, rename))) {
      const origin = origins.get(nameOf(from)) ?? from;
      const columns = await ownColumns(this.#options, origin, signal);
      const former = this.#former.get(nameOf(to));
      if (former !== undefined && former.name !== nameOf(from)) await this.#warn({ from: origin, to }, former.columns, columns, signal);
      this.#former.delete(nameOf(to));
      this.#move(from, nameOf(to), columns);
      origins.set(nameOf(to), origin);
    }
  }

  #create(table: PlaceName): void {
    const former = this.#former.get(nameOf(table));
    if (former?.name != null) former.successor = table;
    else this.#former.delete(nameOf(table));
  }

  /** Only now is it known whether a successor was filled before the former table is gone. */
  async #drop(table: PlaceName, signal: AbortSignal): Promise<void> {
    for (const { name, successor, columns } of this.#former.values().toArray()) {
      if (name !== nameOf(table) || successor === undefined) continue;
      await this.#warn({ from: successor, to: successor }, columns, columns, signal);
      this.#former.delete(nameOf(successor));
    }
    this.#move(table, null, await ownColumns(this.#options, table, signal));
  }

  /** A table that was made LIKE the former one has its columns, but not their values. An empty one, as in a rotation, needs none. */
  async #warn({ from, to }: Rename, had: readonly string[], has: readonly string[], signal: AbortSignal): Promise<void> {
    const { router, target, definitions, beforeExecute } = this.#options;
    await beforeExecute();
    const isFilled = await hasRows(target, bytesOf(tableName(router.route(from.schema, from.name))), signal).catch(nullWhenClosed);
    const lost = had.filter((column) => isFilled === true || !has.includes(column)).map((column) => quoteIdentifier(column));
    if (lost.length === 0) return;
    const other = nameOf(from) === nameOf(to) ? "a new table" : nameOf(from);
    definitions.warn(`${nameOf(to)} lost ${lost.join()}`, () => dmErrors.replacedColumns([nameOf(to), other, lost.join(", ")]));
  }

  #move(table: PlaceName, to: string | null, columns: readonly string[]): void {
    const from = nameOf(table);
    for (const former of this.#former.values()) if (former.name === from) former.name = to;
    this.#former.delete(from);
    if (columns.length > 0) this.#former.set(from, { columns, name: to });
    const [oldest] = this.#former.keys();
    if (oldest !== undefined && this.#former.size > formerNamesMax) this.#former.delete(oldest);
  }
}
