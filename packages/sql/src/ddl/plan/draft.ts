/** The catalog as one statement is changing it. Every name that is looked up is claimed, so that the plan stays valid while its job runs. */
import { assert } from "@skein/base";
import type { SqlError } from "@skein/expression";
import type { TableName } from "@skein/mysql";
import { buildSchema } from "../../catalog/build-schema.ts";
import { type CatalogChange, type CatalogState, type DatabaseEntry, type Entry, type TableEntry, tableEntry } from "../../catalog/entry.ts";
import type { Schema } from "../../catalog/schema.ts";
import { sameName, type Table, type View } from "../../catalog/table.ts";
import type { SessionContext } from "../../context/context.ts";
import { databaseOf } from "../../context/database-of.ts";
import { contextErrors } from "../../context/errors.ts";
import type { Privilege } from "../../context/privileges.ts";
import { ddlErrors } from "../errors.ts";
import type { Claim } from "../job.ts";

export interface FullName {
  readonly database: string;
  readonly name: string;
}

export class Draft {
  readonly context: SessionContext;
  /** For the one database, table or view that a statement may create. */
  readonly newId: number;
  readonly claims: Claim[] = [];
  readonly notes: SqlError[] = [];
  readonly #base: CatalogState;
  readonly #entries: Map<number, Entry>;
  readonly #touched = new Set<number>();
  #schema: Schema | undefined;

  constructor(base: CatalogState, context: SessionContext, newId: number) {
    this.#base = base;
    this.#entries = new Map(base.entries);
    this.context = context;
    this.newId = newId;
  }

  get schema(): Schema {
    this.#schema ??= buildSchema(this.#base.version, this.#entries.values());
    return this.#schema;
  }

  get change(): CatalogChange {
    const ids = [...this.#touched];
    return { put: ids.flatMap((id) => this.#entries.get(id) ?? []), remove: ids.filter((id) => !this.#entries.has(id)) };
  }

  /** The existing tables that were changed or removed, as they were. */
  get touchedTables(): TableEntry[] {
    return [...this.#touched].flatMap((id) => tableEntry(this.#base, id) ?? []);
  }

  /** Qualifies and claims a name that the statement needs these privileges on. */
  resolve(name: TableName, ...privileges: Privilege[]): FullName {
    const written = databaseOf(name, this.context);
    for (const privilege of privileges) this.context.access.require(privilege, written, name.name);
    if (sameName(written, "information_schema") || this.context.virtualTable(written, name.name)) throw ddlErrors.systemDatabase(written);
    this.claim(written, name.name);
    return { database: this.schema.database(written)?.name ?? written, name: name.name };
  }

  claim(database: string, table?: string): void {
    this.claims.push({ database: database.toLowerCase(), table: table?.toLowerCase() });
  }

  find({ database, name }: FullName): Table | View | undefined {
    this.claim(database, name);
    return this.schema.table(database, name);
  }

  table(name: FullName): TableEntry {
    const found = this.find(name);
    if (found === undefined) throw contextErrors.noSuchTable(name.database, name.name);
    if (found.kind === "view") throw ddlErrors.wrongKind(`${name.database}.${name.name}`, "BASE TABLE");
    const entry = this.#entries.get(found.id);
    assert(entry?.kind === "table", "a table has an entry");
    return entry;
  }

  database(name: string): DatabaseEntry {
    for (const entry of this.#entries.values()) if (entry.kind === "database" && sameName(entry.name, name)) return entry;
    throw contextErrors.unknownDatabase(name);
  }

  put(entry: Entry): void {
    this.#entries.set(entry.id, entry);
    this.#touch(entry.id);
  }

  remove(id: number): void {
    this.#entries.delete(id);
    this.#touch(id);
  }

  /** IF EXISTS and IF NOT EXISTS turn an error into a note. */
  refuseUnless(isTolerated: boolean | undefined, error: SqlError): undefined {
    if (!isTolerated) throw error;
    this.notes.push(error);
    return undefined;
  }

  #touch(id: number): void {
    this.#touched.add(id);
    this.#schema = undefined;
  }
}
