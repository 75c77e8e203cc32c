/** A source rebuilds a table by filling another and swapping their names. What only the target's table had is not in the new one. */
import { findColumn, quoteIdentifier, type StatementOutline } from "@skein/mysql";
import { nameOf } from "../../../compare/core/compared-table.ts";
import { dmErrors } from "../../../errors.ts";
import { hasRows } from "../../../live/servers.ts";
import { tableName } from "../../../shard/core/group.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import { wouldPass } from "../core/judge-statement.ts";
import { keepsTarget, type Rename, renamesOf } from "../core/rename-evidence.ts";
import { concernedNames, type PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { ownColumns } from "./own-values.ts";

/** A swap gives a name away and takes it again within a few statements. */
const formerNamesMax = 1000;

interface FormerTable {
  /** Those that only the target has, in lower case. */
  readonly ownColumns: readonly string[];
  /** Those that a filter would keep from a DROP COLUMN, in lower case. */
  readonly guardedColumns: readonly string[];
  readonly hasKeptRows: boolean;
  /** What it is called now; null if it was dropped. */
  name: string | null;
  /** The table that was created under its former name. */
  successor?: PlaceName;
}

export class ReplacedTables {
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
      const former = this.#former.get(nameOf(to));
      if (former !== undefined && former.name !== nameOf(from)) await this.#warnOfColumns(former, { from: origin, to }, signal);
      this.#former.delete(nameOf(to));
      await this.#move(from, origin, nameOf(to), signal);
      origins.set(nameOf(to), origin);
    }
  }

  #create(table: PlaceName): void {
    const former = this.#former.get(nameOf(table));
    if (former?.name != null) former.successor = table;
    else this.#former.delete(nameOf(table));
  }

  /** Only now is it known that the former table does not stay beside its successor. */
  async #drop(table: PlaceName, signal: AbortSignal): Promise<void> {
    for (const former of this.#former.values().toArray()) {
      const { name, successor, hasKeptRows } = former;
      if (name !== nameOf(table) || successor === undefined) continue;
      await this.#warnOfColumns(former, { from: successor, to: successor }, signal);
      const reason = `it was created anew, and its kept rows were dropped with ${name}`;
      if (hasKeptRows) this.#options.definitions.warn(`${nameOf(successor)} anew`, () => dmErrors.rowsInDoubt([nameOf(successor), reason]));
      this.#former.delete(nameOf(successor));
    }
    await this.#move(table, table, null, signal);
  }

  /** A table that was made LIKE the former one has its columns, but not their values. An empty one, as in a rotation, needs none. */
  async #warnOfColumns(former: FormerTable, { from, to }: Rename, signal: AbortSignal): Promise<void> {
    const { tables, router, target, definitions, beforeExecute } = this.#options;
    const source = tables.current(from.schema, from.name);
    const leftOut = former.guardedColumns.filter((column) => source !== null && findColumn(source.columns, column) === undefined);
    const had = [...former.ownColumns, ...leftOut];
    if (had.length === 0) return;
    await beforeExecute();
    const has = await ownColumns(this.#options, from, signal);
    const isFilled = await hasRows(target, bytesOf(tableName(router.route(from.schema, from.name))), signal).catch(nullWhenClosed);
    const lost = had.filter((column) => isFilled === true || !has.includes(column)).map((column) => quoteIdentifier(column));
    if (lost.length === 0) return;
    const other = nameOf(from) === nameOf(to) ? "a new table" : nameOf(from);
    definitions.warn(`${nameOf(to)} lost ${lost.join()}`, () => dmErrors.replacedColumns([nameOf(to), other, lost.join(", ")]));
  }

  /** `origin`: what the table was called before the statement. */
  async #move(table: PlaceName, origin: PlaceName, to: string | null, signal: AbortSignal): Promise<void> {
    const { tables, operatorFilter, omissions } = this.#options;
    const from = nameOf(table);
    for (const former of this.#former.values()) if (former.name === from) former.name = to;
    this.#former.delete(from);
    const isGuarded = !wouldPass(operatorFilter, origin, ["alter table", "drop column"]);
    const guarded = isGuarded ? (tables.current(origin.schema, origin.name)?.columns ?? []) : [];
    const own = await ownColumns(this.#options, origin, signal);
    const hasKeptRows = omissions.causesOf(origin).length > 0;
    if (own.length + guarded.length === 0 && !hasKeptRows) return;
    this.#former.set(from, { ownColumns: own, guardedColumns: guarded.map(({ name }) => name.toLowerCase()), hasKeptRows, name: to });
    const [oldest] = this.#former.keys();
    if (oldest !== undefined && this.#former.size > formerNamesMax) this.#former.delete(oldest);
  }
}
