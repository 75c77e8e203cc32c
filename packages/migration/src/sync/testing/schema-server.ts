/**
 * A server in memory whose tables change shape. It reads DDL by itself, so that a fault of the product's parser or tracker cannot be on
 * both sides of a comparison, and refuses with the numbers of a real server, by which replication decides what has run.
 */
import { MysqlServerError } from "@skein/mysql";
import { MemoryServer } from "./memory-target.ts";

export interface Column {
  readonly name: string;
  /** As SHOW CREATE TABLE has it. The default of an ENUM is its first member. */
  readonly definition: string;
}

export interface Shape {
  /** The first is `id`, the primary key. */
  readonly columns: readonly Column[];
  readonly indexes: readonly { readonly name: string; readonly column: string }[];
}

/** Literals by column; an ENUM has its member's number. */
export type NamedRow = Readonly<Record<string, string>>;

interface Table extends Shape {
  readonly rows: readonly NamedRow[];
}

export const isEnum = ({ definition }: Column): boolean => definition.startsWith("enum");

export class SchemaServer {
  /** Holds the rows, and runs the statements that change them. */
  readonly data = new MemoryServer();
  readonly schemas = new Set<string>();
  /** By `schema.table`. */
  readonly shapes = new Map<string, Shape>();

  rowsOf(name: string): readonly NamedRow[] {
    return this.data.tables.get(name)?.rows ?? [];
  }

  /** Names have their schema. */
  ddl(text: string): void {
    const sql = text.replaceAll("`", "");
    const [, verb = "", name = "", rest = ""] = /^(\w+ (?:DATABASE|TABLE|INDEX)) (?:IF EXISTS )?([\w.]+) ?(.*)$/s.exec(sql) ?? [];
    switch (verb) {
      case "CREATE DATABASE":
        if (this.schemas.has(name)) throw refusal(1007, name);
        this.schemas.add(name);
        return;
      case "DROP DATABASE":
        if (!this.schemas.delete(name)) throw refusal(1008, name);
        for (const table of this.shapes.keys()) if (table.startsWith(`${name}.`)) this.#remove(table);
        return;
      case "CREATE TABLE":
        return this.#add(name, { columns: listOf(rest.slice(1, -1)).slice(0, -1).map(columnOf), indexes: [], rows: [] });
      case "DROP TABLE":
        if (!this.shapes.has(name) && !sql.includes("IF EXISTS")) throw refusal(1051, name);
        return this.#remove(name);
      case "TRUNCATE TABLE":
        return this.#set(name, { ...this.#get(name), rows: [] });
      case "RENAME TABLE":
        for (const [from = "", to = ""] of listOf(`${name} ${rest}`).map((pair) => pair.split(" TO "))) {
          this.#add(to, this.#get(from));
          this.#remove(from);
        }
        return;
      case "DROP INDEX":
        return this.ddl(`ALTER TABLE ${rest.slice("ON ".length)} DROP INDEX ${name}`);
      case "ALTER TABLE":
        return this.#set(name, altered(this.#get(name), rest));
      default:
        throw new Error(`not a statement of this model: ${sql}`);
    }
  }

  showCreate(name: string): string {
    const { columns, indexes } = this.#get(name);
    const lines = [
      ...columns.map((column) => `\`${column.name}\` ${column.definition}`),
      "PRIMARY KEY (`id`)",
      ...indexes.map((index) => `KEY \`${index.name}\` (\`${index.column}\`)`),
    ];
    const options = "ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci";
    return `CREATE TABLE \`${name.split(".")[1]}\` (\n  ${lines.join(",\n  ")}\n) ${options}`;
  }

  #get(name: string): Table {
    const shape = this.shapes.get(name);
    if (shape === undefined) throw refusal(1146, name);
    return { ...shape, rows: this.rowsOf(name) };
  }

  #add(name: string, table: Table): void {
    if (!this.schemas.has(name.split(".")[0] ?? "")) throw refusal(1049, name);
    if (this.shapes.has(name)) throw refusal(1050, name);
    this.#set(name, table);
  }

  #set(name: string, { rows, ...shape }: Table): void {
    this.shapes.set(name, shape);
    this.data.create(name, [["id"]]);
    for (const row of rows) this.data.execute(replaceRow(name, row));
  }

  #remove(name: string): void {
    this.shapes.delete(name);
    this.data.tables.delete(name);
  }
}

export function replaceRow(table: string, row: NamedRow): string {
  return `REPLACE INTO ${table} (${Object.keys(row).join()}) VALUES (${Object.values(row).join()})`;
}

function altered(table: Table, clauses: string): Table {
  const { columns, indexes, rows } = table;
  const has = (list: readonly { readonly name: string }[], name: string) => list.some((each) => each.name === name);
  const [, verb = "", rest = ""] = /^(\w+ \w+) (.*)$/s.exec(clauses) ?? [];
  switch (verb) {
    case "ADD COLUMN": {
      const column = columnOf(rest);
      if (has(columns, column.name)) throw refusal(1060, column.name);
      const value = isEnum(column) ? "1" : "NULL";
      return { indexes, columns: [...columns, column], rows: rows.map((row) => ({ ...row, [column.name]: value })) };
    }
    case "DROP COLUMN":
      if (!has(columns, rest)) throw refusal(1091, rest);
      return {
        columns: columns.filter(({ name }) => name !== rest),
        indexes: indexes.filter(({ column }) => column !== rest),
        rows: rows.map(({ [rest]: _dropped, ...row }) => row),
      };
    case "RENAME COLUMN":
      return withNames(table, clauses.matchAll(/(\w+) TO (\w+)/g));
    case "CHANGE COLUMN":
      // Only for two equal columns that exchange both their names and their places.
      return { ...withNames(table, clauses.matchAll(/CHANGE COLUMN (\w+) (\w+)/g)), columns };
    case "ADD INDEX": {
      // It has no name, so a server finds a free one, however often it is told.
      const column = rest.slice(1, -1);
      let name = column;
      for (let number = 2; has(indexes, name); number++) name = `${column}_${number}`;
      return { ...table, indexes: [...indexes, { name, column }] };
    }
    case "DROP INDEX":
      if (!has(indexes, rest)) throw refusal(1091, rest);
      return { ...table, indexes: indexes.filter(({ name }) => name !== rest) };
    default:
      throw new Error(`not an ALTER of this model: ${clauses}`);
  }
}

/** All clauses see the table as it was, so two of them can exchange names. */
function withNames({ columns, indexes, rows }: Table, clauses: Iterable<readonly string[]>): Table {
  const names = new Map([...clauses].map(([, from, to]) => [from, to]));
  const now = (name: string) => names.get(name) ?? name;
  return {
    columns: columns.map((column) => ({ ...column, name: now(column.name) })),
    indexes: indexes.map((index) => ({ ...index, column: now(index.column) })),
    rows: rows.map((row) => Object.fromEntries(Object.entries(row).map(([name, value]) => [now(name), value]))),
  };
}

/** Members of an ENUM have no blank after their comma. */
const listOf = (text: string): string[] => text.split(", ");

function columnOf(text: string): Column {
  const at = text.indexOf(" ");
  return { name: text.slice(0, at), definition: text.slice(at + 1) };
}

const refusal = (errno: number, name: string): Error => new MysqlServerError(errno, "HY000", `error ${errno} about ${name}`);
