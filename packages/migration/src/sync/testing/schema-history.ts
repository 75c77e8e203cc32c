/** A seeded history of schema changes and rows, and what a task must make of it. Names are few, so that they are often used again. */
import type { Random } from "@skein/base";
import { SchemaLog } from "./schema-log.ts";
import { type Column, isEnum, type NamedRow, replaceRow, SchemaServer, type Shape } from "./schema-server.ts";

/** What the task asks for, in the model's own words. */
export interface Wishes {
  /** Nothing of it is migrated. */
  readonly ignoredSchema: string;
  /** No statement may take anything from it, or rename anything. */
  readonly guardedSchema: string | null;
  readonly keepsDeletedRows: boolean;
}

const schemas = ["app", "app", "vault", "vault", "private"];
const tableNames = ["red", "blue", "green"];
const columnNames = ["a", "b", "c", "d"];
const members = ["new", "on  hold", "on hold", "  late", "it''s   done"];

export class SchemaHistory {
  readonly source = new SchemaServer();
  /** Gets all that the source does, except what the task keeps from the target. */
  readonly expected = new SchemaServer();
  readonly log = new SchemaLog();
  /** The source's tables after so many transactions. */
  readonly shapes: ReadonlyMap<string, Shape>[] = [new Map()];
  readonly #random: Random;
  readonly #wishes: Wishes;
  /** Schemas and tables whose names mean something else in the target. Using them again rightly stops a task, or makes it warn. */
  readonly #diverged = new Set<string>();
  /** No two numbers in rows are equal, so a value in the wrong place shows. */
  #serial = 0;

  constructor(random: Random, wishes: Wishes, transactionCount: number) {
    this.#random = random;
    this.#wishes = wishes;
    while (this.log.transactions.length < transactionCount) {
      this.#act(random.pick(schemas));
      if (this.shapes.length === this.log.transactions.length) this.shapes.push(new Map(this.source.shapes));
    }
  }

  #act(schema: string): void {
    const random = this.#random;
    if (this.#diverged.has(schema)) return;
    if (!this.source.schemas.has(schema)) return this.#add(schema, `CREATE DATABASE ${schema}`);
    // A guard against DROP TABLE keeps a schema that has tables, so only an empty one shows the guard against DROP DATABASE.
    const isEmpty = !this.source.shapes.keys().some((name) => name.startsWith(`${schema}.`));
    if (random.chance(isEmpty ? 0.1 : 0.03)) return this.#take(schema, `DROP DATABASE ${schema}`, [schema]);
    const [table = "", other = ""] = this.#shuffled(tableNames).map((name) => `${schema}.${name}`);
    if (this.#diverged.has(table)) return;
    const shape = this.source.shapes.get(table);
    if (shape === undefined) {
      const columns = columnNames.slice(0, 3).map((name) => this.#column(name));
      return this.#add(schema, `CREATE TABLE ${table} (id int(11) NOT NULL, ${columns.join(", ")}, PRIMARY KEY (id))`);
    }
    if (this.source.rowsOf(table).length > 0 && random.chance(0.12)) return this.#take(schema, `TRUNCATE TABLE ${table}`, []);
    if (random.chance(0.5)) return this.#changeRow(schema, table, shape);
    if (random.chance(0.6)) return this.#alter(schema, table, shape);
    if (random.chance(0.25)) return this.#take(schema, `DROP TABLE ${table}`, [table]);
    if (this.#diverged.has(other)) return;
    const spare = `${schema}.spare`;
    const pairs = this.source.shapes.has(other)
      ? `${table} TO ${spare}, ${other} TO ${table}, ${spare} TO ${other}`
      : `${table} TO ${other}`;
    this.#take(schema, `RENAME TABLE ${pairs}`, [table, other]);
  }

  #alter(schema: string, table: string, { columns, indexes }: Shape): void {
    const random = this.#random;
    const [one = "", other = ""] = this.#shuffled(columnNames);
    const has = (column: string) => columns.some(({ name }) => name === column);
    const alter = `ALTER TABLE ${table}`;
    if (indexes.length > 0 && random.chance(0.4)) {
      const { name } = random.pick(indexes);
      return this.#take(schema, random.pick([`DROP INDEX ${name} ON ${table}`, `${alter} DROP INDEX ${name}`]), [table]);
    }
    if (!has(one)) return this.#add(schema, `${alter} ADD COLUMN ${this.#column(one)}`);
    if (random.chance(0.5)) return this.#add(schema, `${alter} ADD INDEX (${one})`);
    if (random.chance(0.25)) return this.#take(schema, `${alter} DROP COLUMN ${one}`, [table]);
    const [, first, second] = columns;
    if (first !== undefined && first.definition === second?.definition && random.chance(0.5)) {
      // The definition stays the same, so only the rows show whether it has run.
      const change = (from: Column, to: Column, after: string) => `CHANGE COLUMN ${from.name} ${to.name} ${to.definition} AFTER ${after}`;
      return this.#take(schema, `${alter} ${change(second, first, "id")}, ${change(first, second, first.name)}`, [table]);
    }
    const back = has(other) ? `, RENAME COLUMN ${other} TO ${one}` : "";
    this.#take(schema, `${alter} RENAME COLUMN ${one} TO ${other}${back}`, [table]);
  }

  #column(name: string): string {
    if (this.#random.chance(0.7)) return `${name} int(11) DEFAULT NULL`;
    const [first, ...others] = this.#shuffled(members).map((member) => `'${member}'`);
    return `${name} enum(${first},${others.slice(0, 2).join()}) DEFAULT ${first}`;
  }

  #changeRow(schema: string, table: string, shape: Shape): void {
    const random = this.#random;
    const { ignoredSchema, keepsDeletedRows } = this.#wishes;
    const rows = this.source.rowsOf(table);
    const before = rows.length > 0 && random.chance(0.4) ? random.pick(rows) : null;
    const isDelete = before !== null && random.chance(0.5);
    const values = shape.columns.map((column) => [column.name, String(isEnum(column) ? random.between(1, 3) : ++this.#serial)] as const);
    const after: NamedRow = { ...Object.fromEntries(values), id: before?.["id"] ?? String(++this.#serial) };
    const sql = isDelete ? `DELETE FROM ${table} WHERE id = ${after["id"]}` : replaceRow(table, after);
    this.source.data.execute(sql);
    if (schema !== ignoredSchema && !(isDelete && keepsDeletedRows)) this.expected.data.execute(sql);
    if (before === null) this.log.addRows(table, shape, "insert", [after]);
    else this.log.addRows(table, shape, isDelete ? "delete" : "update", isDelete ? [before] : [before, after]);
  }

  #shuffled(items: readonly string[]): string[] {
    const left = [...items];
    return items.flatMap(() => left.splice(this.#random.below(left.length), 1));
  }

  /** A statement that only adds something. */
  #add(schema: string, sql: string, isKeptBack = false): void {
    this.source.ddl(sql);
    this.log.addStatement(sql);
    if (schema !== this.#wishes.ignoredSchema && !isKeptBack) this.expected.ddl(sql);
  }

  /** A statement that takes something away or renames it. */
  #take(schema: string, sql: string, names: readonly string[]): void {
    const isKeptBack = schema === this.#wishes.guardedSchema;
    this.#add(schema, sql, isKeptBack);
    if (isKeptBack) for (const name of names) this.#diverged.add(name);
  }
}
