/**
 * The foreign keys of the target. To list them, MariaDB opens every table on the server, so after a schema change only those of the
 * changed tables are read again. A migration of thousands of tenants would otherwise take quadratic time.
 */
import { readForeignKeys, type StoredLink } from "../../target/foreign-keys.ts";
import type { Target } from "../../target/target.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { ForeignKeyLink } from "../rows/core/foreign-key-roles.ts";

/** Beyond this, one query for the whole server is about as fast. */
const singleReadsMax = 100;

type NameOf = (schema: string, table: string) => string;

export class TargetLinks {
  readonly #target: Pick<Target, "query">;
  readonly #nameOf: NameOf;
  /** Null if nothing is known. Replaced at each change, so that a slow reader can tell whether its result is still wanted. */
  #known: { readonly links: readonly StoredLink[]; readonly altered: readonly PlaceName[] } | null = null;

  constructor(target: Pick<Target, "query">, nameOf: NameOf) {
    this.#target = target;
    this.#nameOf = nameOf;
  }

  /** Without `altered`, any table may have changed. */
  forget(altered?: readonly PlaceName[]): void {
    const known = this.#known;
    const isWorthKeeping = known !== null && altered !== undefined && known.altered.length + altered.length <= singleReadsMax;
    this.#known = isWorthKeeping ? { links: known.links, altered: [...known.altered, ...altered] } : null;
  }

  /** With the effects of replication's own statements. */
  async get(signal: AbortSignal): Promise<readonly ForeignKeyLink[]> {
    const stale = this.#staleTables();
    const kept = stale === null ? [] : (this.#known?.links.filter(({ child }) => !stale.has(child)) ?? []);
    const read: StoredLink[][] = [];
    for (const child of stale?.values() ?? [undefined]) read.push(await this.#read(child, signal));
    this.#known = { links: kept.concat(...read), altered: [] };
    return this.#known.links;
  }

  /** With what others have changed too. It may run beside schema changes. */
  async refresh(signal: AbortSignal): Promise<readonly ForeignKeyLink[]> {
    const known = this.#known;
    const links = await this.#read(undefined, signal);
    if (known !== null && this.#known === known) this.#known = { links, altered: [] };
    return links;
  }

  /** By their names in links. Null if all keys have to be read. */
  #staleTables(): ReadonlyMap<string, PlaceName> | null {
    if (this.#known === null) return null;
    const stale = new Map(this.#known.altered.map((place) => [this.#nameOf(place.schema, place.name), place]));
    // A key follows its parent to a new name.
    for (const { child, childPlace } of this.#known.links.filter(({ parent }) => stale.has(parent))) stale.set(child, childPlace);
    return stale.size > singleReadsMax ? null : stale;
  }

  #read(child: PlaceName | undefined, signal: AbortSignal): Promise<StoredLink[]> {
    return readForeignKeys(this.#target, this.#nameOf, signal, { child });
  }
}
