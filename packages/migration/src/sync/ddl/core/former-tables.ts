/** The tables with data of the target's own that have lost their names, since a rebuild gives such a name to another table. */
import { type DdlStatement, type StatementOutline, statementRenames, type TableName } from "@skein/mysql";
import { type Rename, renamesOf } from "./rename-evidence.ts";
import { concernedNames, type PlaceName } from "./written-statement.ts";

export interface FormerTable {
  /** Those that only the target has, in lower case. */
  readonly ownColumns: readonly string[];
  /** Those whose DROP COLUMN a filter would not let pass, in lower case. */
  readonly guardedColumns: readonly string[];
  readonly hasKeptRows: boolean;
  /** What it is called now, quoted; null if it was dropped. */
  readonly name: string | null;
  /** The table that was created under its former name. */
  readonly successor?: PlaceName;
}

/** By the quoted names that they have lost, oldest first. */
export type SavedFormerTables = readonly (readonly [string, FormerTable])[];

/** One statement may swap all the tables of a schema. */
const tablesMax = 1000;
/** Every checkpoint holds them. A rebuild that takes several statements is about one table at a time. */
const savedMax = 50;

export class FormerTables {
  readonly #tables: Map<string, FormerTable>;
  #isUnsaved = false;

  constructor(saved: SavedFormerTables) {
    this.#tables = new Map(saved);
  }

  /** The latest of them if any has changed since the last call, else null. */
  takeUnsaved(): SavedFormerTables | null {
    if (!this.#isUnsaved) return null;
    this.#isUnsaved = false;
    return [...this.#tables].slice(-savedMax);
  }

  get(formerName: string): FormerTable | undefined {
    return this.#tables.get(formerName);
  }

  /** Those that have this name now. */
  called(name: string): SavedFormerTables {
    return [...this.#tables].filter(([, table]) => table.name === name);
  }

  set(formerName: string, table: FormerTable): void {
    this.#tables.set(formerName, table);
    const [oldest = ""] = this.#tables.keys();
    if (this.#tables.size > tablesMax) this.#tables.delete(oldest);
    this.#isUnsaved = true;
  }

  forget(formerName: string): void {
    if (this.#tables.delete(formerName)) this.#isUnsaved = true;
  }
}

/** The names that a statement gives, takes and moves. */
export interface NameChanges {
  readonly created: readonly PlaceName[];
  readonly dropped: readonly PlaceName[];
  readonly renames: readonly Rename[];
}

export function nameChangesOfOutline(outline: StatementOutline, defaultSchema: string): NameChanges {
  const named = concernedNames(outline, defaultSchema);
  return {
    created: outline.what.startsWith("create table") ? named : [],
    dropped: outline.what === "drop table" ? named : [],
    renames: renamesOf(outline, defaultSchema),
  };
}

export function nameChangesOf(statement: DdlStatement, defaultSchema: string): NameChanges {
  const placeOf = ({ schema = defaultSchema, name }: TableName) => ({ schema, name });
  return {
    created: statement.kind === "createTable" || statement.kind === "createTableLike" ? [placeOf(statement.table)] : [],
    dropped: statement.kind === "dropTables" ? statement.tables.map(placeOf) : [],
    renames: statementRenames(statement).map(({ from, to }) => ({ from: placeOf(from), to: placeOf(to) })),
  };
}
