/** The task and source that replicate from the new side to the old one. */

import { anyCase, findColumn, lowerName, type TableDefinition } from "@skein/mysql";
import type { Pairing, TablePlace } from "../../compare/catalog.ts";
import { nameOf } from "../../compare/core/compared-table.ts";
import type { RouteRule, SubtaskConfig } from "../../config/subtask-config.ts";
import { backSourceId, backSuffix } from "../../config/way-back-names.ts";
import { isPlainName } from "../../filter/core/name-pattern.ts";
import { type Scope, selectionOf } from "../../filter/core/table-selection.ts";

type SchemaPair = readonly [now: string, old: string];

/** Null if every row of the target has exactly one place in the source. */
export function whyIrreversible(sourceCount: number, pairings: readonly Pairing[]): string | null {
  const merged = pairings.find(({ sources }) => sources.length > 1);
  if (merged !== undefined) return `${merged.id} is merged from ${merged.sources.length} tables`;
  if (sourceCount > 1) return "the task has several sources";
  const wider = pairings.find(({ table }) => table !== null && (table.targetOnly.length > 0 || table.sources[0]?.extracted.length !== 0));
  return wider === undefined ? null : `${wider.id} has columns that the source lacks`;
}

/** Of the way back's tables, those that the task does not replicate again after a return. They were created or renamed meanwhile. */
export function leftOutOnReturn(forward: Scope, pairings: readonly Pairing[]): string[] {
  const { filter } = selectionOf(forward);
  return pairings.flatMap(({ id, target }) => (filter.tableAllowed(target.schema, target.name) ? [] : id));
}

/** What the two sides have at the cutover. */
export interface Sides {
  readonly inTarget: readonly TablePlace[];
  readonly inSource: readonly TablePlace[];
  /** The migrated ones that both have, by their names on the new side and on the old one. */
  readonly databases: readonly SchemaPair[];
  /** The ids of the tables in which the cutover has accepted rows that only the new side has. */
  readonly withExtraRows: ReadonlySet<string>;
  /** The new side may then list and log a name in another case than the old side's, and the old one takes any spelling for its table. */
  readonly ignoresCase: { readonly old: boolean; readonly now: boolean };
}

/** Covers the migrated tables, and those that will be created next to them under names that neither side has yet. */
export function reverseSubtask(forward: SubtaskConfig, catalog: readonly Pairing[], sides: Sides): SubtaskConfig {
  const { inTarget, inSource, databases, withExtraRows, ignoresCase } = sides;
  const fold = (name: string) => (ignoresCase.now ? lowerName(name) : name);
  const onNewSide = new Set(inTarget.map((table) => fold(nameOf(table))));
  // Such as a sequence, which MySQL does not get.
  const isLeftBehind = ({ id, isSkipped }: Pairing) => isSkipped && !onNewSide.has(fold(id));
  const pairings = catalog.filter((pairing) => !isLeftBehind(pairing));
  const pairs = pairings.flatMap(({ sources, target }) =>
    sources.map((source) => ({ from: { schema: fold(target.schema), name: fold(target.name) }, to: source })),
  );
  const schemas = homesOfNewTables(
    pairs.map(({ from, to }) => [from.schema, to.schema]),
    databases,
  );
  const migrated = new Set(pairings.map(({ id }) => fold(id)));
  // Creating such a table on the new side must not drop or change the old side's, which may be the only one with its rows.
  const taken = [...schemas].flatMap(([from, to]) =>
    inSource.filter(({ schema }) => schema === to).map(({ name }) => ({ schema: from, name })),
  );
  const present = new Map([...inTarget, ...taken].map((table) => [nameOf(table), table]));
  const foreign = [...present.values()].filter((table) => schemas.has(fold(table.schema)) && !migrated.has(fold(nameOf(table))));
  const migratedInAnyCase = new Set([...migrated].map(anyCase));
  const patternOf = (table: Omit<TablePlace, "server">) =>
    ignoresCase.old && !ignoresCase.now && !migratedInAnyCase.has(anyCase(nameOf(table)))
      ? `~(?i)${wholeName(table.name)}`
      : exactly(table.name);
  const renamed = pairs.filter(({ from, to }) => from.name !== to.name || schemas.get(from.schema) !== to.schema);
  const own = { caseSensitive: !ignoresCase.now, filters: [] };
  return {
    ...forward,
    ...own,
    own,
    name: forward.name + backSuffix,
    sourceId: backSourceId(forward.name),
    mode: "incremental",
    meta: null,
    throttle: null,
    shardMode: "",
    flavor: "",
    enableGtid: false,
    from: { ...forward.to, session: {} },
    to: { ...forward.from, session: {} },
    expressionFilters: [],
    filteredTables: pairings.flatMap(({ id, isSkipped }) => (isSkipped || withExtraRows.has(id) ? id : [])),
    formerCollations: formerCollations(
      pairings.flatMap(({ table }) => table?.sources.map(({ definition }) => [definition, table.target.definition] as const) ?? []),
    ),
    blockAllowList: {
      doDbs: [...schemas.keys()].map(exactly),
      ignoreDbs: [],
      doTables: [],
      ignoreTables: foreign.map((table) => ({ schema: exactly(table.schema), table: patternOf(table) })),
    },
    routes: [
      ...[...schemas].filter(([from, to]) => from !== to).map(([from, to]) => route({ schema: from, name: "" }, { schema: to, name: "" })),
      ...renamed.map(({ from, to }) => route(from, to)),
    ],
  };
}

/**
 * The old side's database for each of the new side's. One that the task routes there as a whole comes first, because a return routes
 * the new tables that way. Then the one from which it has the most tables.
 */
function homesOfNewTables(ofTables: readonly SchemaPair[], databases: readonly SchemaPair[]): Map<string, string> {
  const withTables = new Set(ofTables.map(([, old]) => old));
  const homes = new Map(databases.filter(([, old]) => !withTables.has(old)));
  for (const [now, tables] of Map.groupBy(ofTables, ([schema]) => schema)) {
    const byOld = Map.groupBy(tables, ([, old]) => old);
    const routed = databases.flatMap(([schema, old]) => (schema === now ? old : []));
    const count = (old: string) => byOld.get(old)?.length ?? 0;
    homes.set(
      now,
      (routed.length > 0 ? routed : [...byOld.keys()]).reduce((best, old) => (count(old) > count(best) ? old : best)),
    );
  }
  return homes;
}

function route(from: Omit<TablePlace, "server">, to: Omit<TablePlace, "server">): RouteRule {
  const names = { schemaPattern: exactly(from.schema), tablePattern: exactly(from.name), targetSchema: to.schema, targetTable: to.name };
  return { ...names, extractTable: null, extractSchema: null, extractSource: null };
}

/** A pattern that matches only this name. */
function exactly(name: string): string {
  return isPlainName(name) ? name : `~${wholeName(name)}`;
}

const wholeName = (name: string): string => `^${name.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}$`;

/** MySQL's nearest collation does not ignore trailing spaces, so by itself it would return to MariaDB as another one. */
export function formerCollations(pairs: readonly (readonly [old: TableDefinition, now: TableDefinition])[]): string[] | undefined {
  const replaced = pairs
    .flatMap(([old, now]) => [
      [old.collation, now.collation],
      ...old.columns.map(({ name, type }) => [type.collation, findColumn(now.columns, name)?.type.collation]),
    ])
    .flatMap(([was, is]) => (was?.includes("_uca1400_") === true && is?.includes("_0900_") === true ? was : []));
  const ranked = [...Map.groupBy(replaced, (name) => name)].sort(([, a], [, b]) => b.length - a.length);
  return ranked.length === 0 ? undefined : ranked.map(([name]) => name);
}
