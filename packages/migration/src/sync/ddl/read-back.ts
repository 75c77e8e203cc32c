/**
 * After DDL, definitions are read back from the target and stored under the source's names. If the two differ on purpose (a filtered
 * column, a table created in advance), the tracker interprets the statement instead.
 */

import { isCodedError } from "@skein/base";
import {
  type ColumnDefinition,
  type DdlStatement,
  generatedKeyOf,
  type SchemaTracker,
  type SessionFacts,
  type TableDefinition,
  type TrackedChange,
  typeFacts,
  withDefaultSchema,
} from "@skein/mysql";
import { tableKind } from "../../copy/core/row-rules.ts";
import { withoutExtracted } from "../../extracted/core/columns.ts";
import { type Router, withSourceKeys } from "../../filter/core/router.ts";
import type { Target } from "../../target/target.ts";
import { nullWhenClosed } from "../../target/target-errors.ts";
import { defaultValue } from "../core/column-defaults.ts";
import { keyOf } from "../rows/core/table-key.ts";
import type { Tables } from "../tables/tables.ts";
import { withSourceNames } from "./core/source-names.ts";
import type { PlaceName } from "./core/written-statement.ts";

export interface ReadBackOptions {
  readonly target: Target;
  readonly tracker: SchemaTracker;
  readonly tables: Tables;
  readonly router: Router;
}

/** Each table's tracked and target definitions before the statement, by `keyOf`. */
export type Before = ReadonlyMap<string, { readonly tracked: TableDefinition | undefined; readonly target: TableDefinition | null }>;

/** Input for the tracker when it must interpret the statement itself. */
export interface Followed {
  /** Throws when the text cannot be read. */
  readonly statements: () => readonly DdlStatement[];
  readonly session: SessionFacts;
}

export class ReadBack {
  readonly #options: ReadBackOptions;

  constructor(options: ReadBackOptions) {
    this.#options = options;
  }

  /** Loads a table's definition into the tracker before the statement runs. */
  async track({ schema, name }: PlaceName, renamed: PlaceName | null, signal: AbortSignal): Promise<void> {
    await this.#options.tables.track(schema, name, signal, renamed).catch(nullWhenClosed);
  }

  /** True even for a table that cannot be opened. */
  async isThere({ schema, name }: PlaceName, signal: AbortSignal): Promise<boolean> {
    const route = this.#options.router.route(schema, name);
    const target = this.#options.tables.targetDefinition(route.schema, route.table, signal);
    return await target.then(
      (definition) => definition !== null,
      (error: unknown) => nullWhenClosed(error) === null,
    );
  }

  async before(names: readonly PlaceName[], signal: AbortSignal): Promise<Before> {
    const before = new Map<string, { readonly tracked: TableDefinition | undefined; readonly target: TableDefinition | null }>();
    for (const { schema, name } of names) {
      before.set(keyOf(schema, name), {
        tracked: this.#options.tracker.table(schema, name),
        target: await this.#fromTarget({ schema, name }, signal),
      });
    }
    return before;
  }

  async after(names: readonly PlaceName[], before: Before, followed: Followed, signal: AbortSignal): Promise<TrackedChange[]> {
    const { tracker, tables, router } = this.#options;
    tables.forget([]);
    if (names.length === 0) return this.#follow(followed);
    const wasSame = [...before.values()].every(({ tracked, target }) =>
      tracked === undefined ? target === null : target !== null && hasSameColumns(tracked, target),
    );
    if (!wasSame && !(await this.#areSequences(names, signal))) return this.#follow(followed);
    const found = [];
    for (const place of names)
      found.push({ place, tracked: tracker.table(place.schema, place.name), there: await this.#fromTarget(place, signal) });
    // A target may add this key by itself, if the account cannot turn that off.
    if (found.some(({ tracked, there }) => tracked === undefined && there !== null && generatedKeyOf(there) !== undefined))
      return this.#follow(followed);
    const mayDiffer =
      found.some(({ there }) => there !== null && there.foreignKeys.length + there.checks.length > 0) &&
      (names.some(({ schema, name }) => router.route(schema, name).table !== name) || hasOtherNames(before));
    const knowsNames = mayDiffer && this.#tryFollow(followed);
    const changes: TrackedChange[] = [];
    for (const { place, tracked, there } of found) {
      const { schema, name } = place;
      if (there !== null) {
        const keyed = this.#withSourceKeys(there);
        const table = knowsNames ? withSourceNames(keyed, tracker.table(schema, name) ?? keyed) : keyed;
        tracker.setTable(table);
        changes.push(tracked === undefined ? { kind: "tableCreated", table } : { kind: "tableAltered", table, before: tracked });
      } else if (tracked !== undefined) {
        tracker.removeTable(schema, name);
        changes.push({ kind: "tableDropped", before: tracked });
      }
    }
    return changes;
  }

  /** Source columns that the target lacks. */
  async missingColumns(names: readonly PlaceName[], signal: AbortSignal): Promise<string[]> {
    const { tracker, tables } = this.#options;
    tables.forget([]);
    const missing: string[] = [];
    for (const { schema, name } of names) {
      const target = await this.#fromTarget({ schema, name }, signal);
      const there = new Set(target?.columns.map((column) => column.name.toLowerCase()));
      const lacks = tracker.table(schema, name)?.columns.filter((column) => !there.has(column.name.toLowerCase())) ?? [];
      missing.push(...lacks.map((column) => `${schema}.${name}.${column.name}`));
    }
    return missing;
  }

  /** The tracker does not interpret their statements, and one may have replaced a table. */
  async #areSequences(names: readonly PlaceName[], signal: AbortSignal): Promise<boolean> {
    for (const place of names) {
      const there = await this.#fromTarget(place, signal);
      if (there === null || tableKind(there) !== "sequence") return false;
    }
    return true;
  }

  #follow({ statements, session }: Followed): TrackedChange[] {
    return statements().flatMap((statement) => [
      ...this.#options.tracker.apply(withDefaultSchema(statement, session.defaultSchema ?? ""), session),
    ]);
  }

  /** False if the tracker cannot interpret the statement, since it knows less than the server. */
  #tryFollow(followed: Followed): boolean {
    try {
      this.#follow(followed);
      return true;
    } catch (error) {
      if (isCodedError(error)) return false;
      throw error;
    }
  }

  /** Under the source's name, without the columns that the route adds. */
  async #fromTarget({ schema, name }: PlaceName, signal: AbortSignal): Promise<TableDefinition | null> {
    const { router, tables } = this.#options;
    const route = router.route(schema, name);
    const target = await tables.targetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
    return target && { ...withoutExtracted(target, route), schema, name };
  }

  #withSourceKeys(table: TableDefinition): TableDefinition {
    const { router, tracker } = this.#options;
    if (table.foreignKeys.length === 0) return table;
    return withSourceKeys(
      table,
      router,
      tracker.table(table.schema, table.name),
      tracker.schemas().flatMap(({ name }) => tracker.tables(name)),
    );
  }
}

/** Whether the target knows a foreign key or a check by another name than the source. */
export function hasOtherNames(before: Before): boolean {
  const namesOf = ({ foreignKeys, checks }: TableDefinition) => JSON.stringify([...foreignKeys, ...checks].map(({ name }) => name).sort());
  return [...before.values()].some(
    ({ tracked, target }) => tracked !== undefined && target !== null && namesOf(tracked) !== namesOf(target),
  );
}

/** Whether values that fit one fit the other, and read the same. */
function hasSameColumns(one: TableDefinition, other: TableDefinition): boolean {
  return (
    one.columns.length === other.columns.length &&
    one.columns.every((column, index) => {
      const twin = other.columns[index];
      if (twin === undefined || column.name.toLowerCase() !== twin.name.toLowerCase()) return false;
      return factsOf(column) === factsOf(twin) && hasSameDefault(column, twin);
    })
  );
}

/** Partial row images omit constant defaults, so the source's must stay known. */
function hasSameDefault(source: ColumnDefinition, target: ColumnDefinition): boolean {
  const value = defaultValue(source);
  return value === undefined || value === defaultValue(target) || target.defaultSql?.startsWith("(") === true;
}

/** A whole number's display width says nothing, and not every server prints it. */
function factsOf({ type, nullable, generated }: ColumnDefinition): string {
  const { name, length, decimals, unsigned = false, charset, collation, members } = type;
  const size = typeFacts[name].family === "integer" ? null : length;
  return JSON.stringify([name, size, decimals, unsigned, charset, collation, members, nullable, generated === undefined]);
}
