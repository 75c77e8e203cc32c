/** What replication knows of the target's tables: read when first needed, and forgotten when a DDL runs. */
import { parseCreateTable, quoteTable, type TableDefinition } from "@skein/mysql";
import { hasFullText } from "../../copy/core/row-rules.ts";
import { logsCascades } from "../../copy/source/source.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { shownTable, tableText } from "../../target/core/shown-table.ts";
import type { Target } from "../../target/target.ts";
import { isMissingTable, nullWhenClosed } from "../../target/target-errors.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { NameFolding } from "../ddl/server-defaults.ts";
import { type ForeignKeyLink, type ForeignKeyRole, foreignKeyRoles } from "../rows/core/foreign-key-roles.ts";
import { outdatesPlans } from "../rows/core/outdates-plans.ts";
import { keyOf } from "../rows/core/table-key.ts";
import { TargetLinks } from "./target-links.ts";

export interface TargetDefinitionsOptions {
  readonly target: Target;
  /** The target's. */
  readonly foldName: NameFolding;
}

export interface OutdatedTable extends PlaceName {
  /** A cascading foreign key has come or gone, so other tables may be the ones that differ. */
  readonly hasOtherRole: boolean;
  readonly hasNewFullText: boolean;
}

/** By `keyOf`. */
type Roles = (key: string) => ForeignKeyRole;

export class TargetDefinitions {
  readonly #options: TargetDefinitionsOptions;
  readonly #tables = new Map<string, TableDefinition | null>();
  readonly #links: TargetLinks;
  #roles: Roles | null = null;
  #repeatsCascades = false;
  #hasOwnCascades: boolean | null = null;

  constructor(options: TargetDefinitionsOptions) {
    this.#options = options;
    this.#links = new TargetLinks(options.target, (schema, table) => options.foldName(keyOf(schema, table)));
  }

  /** Until the binlog has rows without their cascades, no table has a role. */
  get repeatsCascades(): boolean {
    return this.#repeatsCascades;
  }

  repeatCascades(): void {
    this.#repeatsCascades = true;
  }

  /** Without `altered`, any table may have changed. */
  forget(altered?: readonly PlaceName[]): void {
    // TiDB lists all keys from memory, and may know a table under another letter case than the statement's.
    this.#links.forget(this.#options.target.isTiDB ? undefined : altered);
    this.#tables.clear();
    this.#roles = null;
  }

  async get(schema: string, table: string, signal: AbortSignal): Promise<TableDefinition | null> {
    const known = this.#tables.get(keyOf(schema, table));
    return known === undefined ? await this.refresh(schema, table, signal) : known;
  }

  async refresh(schema: string, table: string, signal: AbortSignal): Promise<TableDefinition | null> {
    const definition = await this.#read(schema, table, signal);
    this.#tables.set(keyOf(schema, table), definition);
    return definition;
  }

  async role(schema: string, table: string, signal: AbortSignal): Promise<ForeignKeyRole> {
    this.#roles ??= await this.#readRoles(() => this.#links.get(signal));
    return this.#roles(keyOf(schema, table));
  }

  /** Whether the target runs cascades outside InnoDB. */
  async hasOwnCascades(signal: AbortSignal): Promise<boolean> {
    return (this.#hasOwnCascades ??= await logsCascades(this.#options.target, signal));
  }

  /** The tables that have changed in a way that their plans do not expect. */
  async outdated(signal: AbortSignal): Promise<OutdatedTable[]> {
    const roles = this.#roles;
    const present = await this.#readRoles(() => this.#links.refresh(signal));
    const found: { readonly key: string; readonly was: TableDefinition; readonly table: OutdatedTable }[] = [];
    for (const [key, was] of new Map(this.#tables)) {
      if (was === null) continue;
      const now = await this.#read(was.schema, was.name, signal).catch(nullWhenClosed);
      const hasOtherRole = roles !== null && roles(key) !== present(key);
      const hasNewFullText = now !== null && hasFullText(now) && !hasFullText(was);
      if (hasOtherRole || hasNewFullText || (now !== null && outdatesPlans(was, now)))
        found.push({ key, was, table: { schema: was.schema, name: was.name, hasOtherRole, hasNewFullText } });
    }
    // A statement of the source may have run meanwhile.
    return found.filter(({ key, was }) => this.#tables.get(key) === was).map(({ table }) => table);
  }

  async #read(schema: string, table: string, signal: AbortSignal): Promise<TableDefinition | null> {
    const { target } = this.#options;
    try {
      const text = tableText(await target.query(`SHOW CREATE TABLE ${bytesOf(quoteTable(schema, table))}`, signal));
      return text === null ? null : parseCreateTable(shownTable(text), { flavor: target.flavor, schema });
    } catch (error) {
      if (isMissingTable(error)) return null;
      throw error;
    }
  }

  async #readRoles(readLinks: () => Promise<readonly ForeignKeyLink[]>): Promise<Roles> {
    if (!this.#repeatsCascades) return () => "none";
    const roles = foreignKeyRoles(await readLinks());
    return (key) => roles.get(this.#options.foldName(key)) ?? "none";
  }
}
