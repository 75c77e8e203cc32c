/** The tables whose rows are to be compared, because each server has changed them by itself, or because it is their turn. */

import {
  type AlterChange,
  type AlterTable,
  type ColumnDefinition,
  type DdlStatement,
  findColumn,
  type QueryEvent,
  type TableDefinition,
} from "@skein/mysql";
import { hasFullText } from "../../../copy/core/row-rules.ts";
import type { PlaceName } from "../../ddl/core/written-statement.ts";
import { isConstant } from "../../online/core/tool-difference.ts";
import { keyOf } from "../../rows/core/table-key.ts";

export interface AlteredTable extends PlaceName {
  /** The statement probably read every row, so a comparison costs no more than it did, however large the table is. */
  readonly isRebuilt: boolean;
  /** Each server has worked out values by its own rules and settings, so it is a warning if they cannot be compared. */
  readonly hasOwnValues?: true;
}

/** Every checkpoint holds them all. */
const savedMax = 1000;

export class ComparisonQueue {
  /** Each entry is a new object, which tells a comparison that it is out of date. */
  readonly #tables = new Map<string, AlteredTable>();
  /** Every start adds them again, so no checkpoint holds them. */
  readonly #routine = new Map<string, AlteredTable>();
  readonly #keep: (tables: readonly AlteredTable[]) => void;

  /** `keep` is given what the next checkpoint has to hold. */
  constructor(saved: readonly AlteredTable[], keep: (tables: readonly AlteredTable[]) => void) {
    for (const table of saved) this.#tables.set(keyOf(table.schema, table.name), table);
    this.#keep = keep;
    keep(saved);
  }

  get size(): number {
    return this.#tables.size + this.#routine.size;
  }

  get all(): AlteredTable[] {
    return [...this.#tables.values(), ...this.#routine.values()];
  }

  addRoutine(places: readonly PlaceName[]): void {
    for (const { schema, name } of places)
      if (!this.#tables.has(keyOf(schema, name))) this.#routine.set(keyOf(schema, name), { schema, name, isRebuilt: false });
  }

  /** The names of one statement. It may move rows from any of them to any other. */
  add(places: readonly PlaceName[], isRebuilt: boolean, hasOwnValues = false): void {
    const earlier = places.flatMap(({ schema, name }) => this.#tables.get(keyOf(schema, name)) ?? []);
    const facts = {
      isRebuilt: isRebuilt || earlier.some((table) => table.isRebuilt),
      ...(hasOwnValues || earlier.some((table) => table.hasOwnValues) ? { hasOwnValues: true as const } : {}),
    };
    for (const { schema, name } of places) {
      this.#routine.delete(keyOf(schema, name));
      this.#tables.set(keyOf(schema, name), { schema, name, ...facts });
    }
    this.#save();
  }

  has({ schema, name }: PlaceName): boolean {
    return this.#tables.has(keyOf(schema, name)) || this.#routine.has(keyOf(schema, name));
  }

  /** It is only the table's turn. */
  isRoutine(table: AlteredTable): boolean {
    return this.#routine.get(keyOf(table.schema, table.name)) === table;
  }

  /** False if a later statement has named the table. */
  isCurrent(table: AlteredTable): boolean {
    const key = keyOf(table.schema, table.name);
    return (this.#tables.get(key) ?? this.#routine.get(key)) === table;
  }

  remove(places: readonly PlaceName[]): void {
    const { size } = this.#tables;
    for (const { schema, name } of places) for (const tables of [this.#tables, this.#routine]) tables.delete(keyOf(schema, name));
    if (this.#tables.size < size) this.#save();
  }

  #save(): void {
    this.#keep([...this.#tables.values().take(savedMax)]);
  }
}

/** False only for what both families do without copying the table. */
export function rebuildsTable({ algorithm, ignore, changes }: AlterTable, before: TableDefinition, after: TableDefinition): boolean {
  if (algorithm === "COPY" || ignore === true) return true;
  return changes.some((change) => rebuilds(change, before, after) || (isOftenCopied(before) && mayCopyTable.test(change.kind)));
}

const mayCopyTable = /^(?:(?:add|drop)(?:Column|Index)|options)$/;

/** No list of the statements that copy a table is complete, but copying a large one takes time. Partitions are daily routine. */
export function tookLong({ executionSeconds }: Pick<QueryEvent, "executionSeconds">, statement: DdlStatement | undefined): boolean {
  return executionSeconds > 1 && !(statement?.kind === "alterTable" && statement.changes.every(({ kind }) => kind.includes("Partition")));
}

/** Only InnoDB adds or drops a column or an index in place, and not always if the table has a full-text index. */
export function isOftenCopied({ engine = "InnoDB", indexes }: TableDefinition): boolean {
  return engine.toLowerCase() !== "innodb" || hasFullText({ indexes });
}

function rebuilds(change: AlterChange, before: TableDefinition, after: TableDefinition): boolean {
  if ("column" in change && (change.column.checks !== undefined || change.column.references !== undefined)) return true;
  switch (change.kind) {
    case "addColumn":
      return isComputed(findColumn(after.columns, change.column.name));
    case "modifyColumn":
    case "changeColumn": {
      const old = findColumn(before.columns, change.kind === "changeColumn" ? change.from : change.column.name);
      return storedAs(old, old) !== storedAs(findColumn(after.columns, change.column.name), old);
    }
    case "addIndex":
      return change.index.kind === "primary";
    case "dropIndex":
      return change.name.toUpperCase() === "PRIMARY";
    case "options":
      return change.options.some(({ name }) => name === "ENGINE");
    case "addCheck":
    case "alterCheck":
    case "addForeignKey":
    case "addPeriod":
    case "convertCharset":
    case "orderBy":
    case "systemVersioning":
    case "partitionBy":
    case "removePartitioning":
    case "coalescePartition":
      return true;
    case "maintenance":
      return change.text.toUpperCase() === "FORCE";
    case "dropColumn":
    case "renameColumn":
    case "alterColumnDefault":
    case "alterColumnVisibility":
    case "renameIndex":
    case "alterIndexVisibility":
    case "dropForeignKey":
    case "dropCheck":
    case "dropConstraint":
    case "dropPeriod":
    case "renameTable":
    // These read some partitions at most, and are daily routine on the largest tables.
    case "addPartition":
    case "dropPartition":
    case "truncatePartition":
    case "reorganizePartition":
    case "exchangePartition":
    case "maintainPartition":
    case "convertPartitionToTable":
    case "convertTableToPartition":
      return false;
  }
}

function isComputed(column: ColumnDefinition | undefined): boolean {
  const { autoIncrement, generated, defaultSql = "NULL" } = column ?? {};
  return autoIncrement === true || generated?.stored === true || !isConstant(defaultSql);
}

/** Members that come after those of `old` change no row. */
function storedAs(column: ColumnDefinition | undefined, old: ColumnDefinition | undefined): string {
  const { type, nullable, autoIncrement, generated } = column ?? {};
  const { name, length, decimals, unsigned, charset, collation, members } = type ?? {};
  const kept = members?.slice(0, old?.type.members?.length);
  return JSON.stringify([name, length, decimals, unsigned, charset, collation, kept, nullable, autoIncrement, generated]);
}
