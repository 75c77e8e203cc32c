/** The character set that a table of the source gets when its statement says none: that of its schema, which the target's need not share. */

import { type Connection, quoteText } from "@skein/mysql";
import { createSchema } from "../../copy/tables/structures.ts";
import type { Router } from "../../filter/core/router.ts";
import { textLiteral, textOf } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import type { PendingAlters } from "../tables/pending-alters.ts";
import type { PlaceName } from "./core/written-statement.ts";
import { collationAtCreation } from "./unlogged-options.ts";

export interface Charset {
  readonly charset: string;
  readonly collation: string;
}

export interface SchemaCharsetsOptions {
  readonly flavor: "mysql" | "mariadb";
  readonly source: () => Promise<Connection>;
  readonly pending: PendingAlters;
  readonly router: Router;
  readonly target: Target;
}

const columns = "SELECT DEFAULT_CHARACTER_SET_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ";

export class SchemaCharsets {
  readonly #options: SchemaCharsetsOptions;
  /** Defaults of source schemas as of the replicated position. */
  readonly #followed = new Map<string, Charset>();

  constructor(options: SchemaCharsetsOptions) {
    this.#options = options;
  }

  /** A source schema's defaults; null if it no longer exists. */
  async source(schema: string, signal: AbortSignal): Promise<Charset | null> {
    const followed = this.#followed.get(schema);
    if (followed !== undefined) return followed;
    const { router } = this.#options;
    const present = await this.#ofSource(schema, signal);
    // The copy creates only the schemas that get tables.
    let there: Charset | null = null;
    for (const to of router.schemasOf(schema)) there ??= await this.#ofTarget(to, signal);
    if (present === null || there === null || present.collation === there.collation) return present;
    // Until a pending change of them is replicated, the target still has the source's old defaults.
    return (await this.#isChangedLater(schema, present, signal)) ? there : present;
  }

  /**
   * Call before a CREATE TABLE that names no charset. The binlog omits the schema's defaults, but the new table shows them even after
   * an ALTER DATABASE. False if both have changed since, which leaves only a guess.
   */
  async learn(table: PlaceName, keywords: string, signal: AbortSignal): Promise<boolean> {
    const { schema } = table;
    if (this.#followed.has(schema)) return true;
    const present = await this.#ofSource(schema, signal);
    if (!(await this.#isChangedLater(schema, present, signal))) {
      this.follow(schema, present);
      return true;
    }
    const found = await collationAtCreation(this.#options, table, keywords, signal);
    if (found === "unknown") return false;
    if (found !== null) this.follow(schema, { ...found, charset: found.collation.replace(/_.*/, "") });
    return true;
  }

  /** The charset to spell out when a table of `schema` is created in `to`; null if their defaults match. */
  async difference(schema: string, to: string, signal: AbortSignal): Promise<Charset | null> {
    const source = await this.source(schema, signal);
    if (source === null) return null;
    return (await this.#ofTarget(to, signal))?.collation === source.collation ? null : source;
  }

  /** Gives the target `to`, if it lacks it. Table rules spread a schema over several, of which CREATE DATABASE makes only one. */
  async createRouted(schema: string, to: string, signal: AbortSignal): Promise<void> {
    const { router, target, flavor } = this.#options;
    if (router.schemasOf(schema).length === 1) return;
    const defaults = await this.source(schema, signal);
    await createSchema(target, to, defaults && { ...defaults, create: "" }, flavor, signal);
  }

  /** After CREATE, ALTER or DROP DATABASE ran as it was written; `to` is null if the target's schema may be an older one. */
  async note(schema: string, to: string | null, signal: AbortSignal): Promise<void> {
    this.follow(schema, to === null ? null : await this.#ofTarget(to, signal));
  }

  /** The defaults that a statement has given the source's schema; null if they are unknown. */
  follow(schema: string, charset: Charset | null): void {
    if (charset === null) this.#followed.delete(schema);
    else this.#followed.set(schema, charset);
  }

  /** Whether the `present` defaults come from a statement that is still ahead. */
  async #isChangedLater(schema: string, present: Charset | null, signal: AbortSignal): Promise<boolean> {
    return (await this.#options.pending.list(signal)).some((later) => {
      if (later.kind === "alterDatabase") return later.name === schema && (later.options.charset ?? later.options.collation) !== undefined;
      const isRemoval = later.kind === "dropDatabase" || (later.kind === "createDatabase" && later.orReplace === true);
      return isRemoval && later.name === schema && present !== null;
    });
  }

  async #ofSource(schema: string, signal: AbortSignal): Promise<Charset | null> {
    const source = await this.#options.source();
    const { rows } = await source.query(`${columns}${quoteText(schema)}`, signal);
    return charsetIn(rows[0]);
  }

  async #ofTarget(schema: string, signal: AbortSignal): Promise<Charset | null> {
    const { rows } = await this.#options.target.query(`${columns}${textLiteral(schema)}`, signal);
    return charsetIn(rows[0]?.map((value) => (value === null ? null : textOf(value))));
  }
}

function charsetIn(row: readonly (string | null)[] | undefined): Charset | null {
  const [charset, collation] = row ?? [];
  return charset == null || collation == null ? null : { charset, collation };
}
