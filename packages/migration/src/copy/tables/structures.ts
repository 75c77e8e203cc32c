/**
 * Creates a missing target table, or accepts an existing one whose columns fit. Within a family the source's own CREATE statement is
 * used. Otherwise, or if the target rejects it, one is generated from the definition.
 */

import type { Logger } from "@skein/base";
import {
  type ByteString,
  dialectOf,
  findColumn,
  isRowStart,
  mapCharset,
  mapCollation,
  parseCreateTable,
  quoteIdentifier,
  quoteTable,
  quoteText,
  type ServerFlavor,
  type TableDefinition,
  targetCreateTable,
} from "@skein/mysql";
import { hasRowKey } from "../../check/core/structure.ts";
import { dmErrors } from "../../errors.ts";
import { withExtractedColumns } from "../../extracted/core/columns.ts";
import { type Route, type Router, withRoutedReferences } from "../../filter/core/router.ts";
import { hasIndex, nameOf } from "../../shard/core/structure.ts";
import { withTargetFolders } from "../../sync/ddl/core/written-statement.ts";
import { commentVersion } from "../../sync/ddl/server-defaults.ts";
import { outdatesPlans } from "../../sync/rows/core/outdates-plans.ts";
import { bytesOf, textLiteral, textOf } from "../../target/core/meta-tables.ts";
import { shownTable, tableText } from "../../target/core/shown-table.ts";
import { getsStricterKey, hasStricterKey } from "../../target/core/stricter-keys.ts";
import { lenientMode, strictMode, takesSameValues } from "../../target/core/strictness.ts";
import { withFreeCheckNames } from "../../target/free-check-names.ts";
import { withStoredKeyNames } from "../../target/generated-names.ts";
import { hasSchema } from "../../target/meta-schema.ts";
import { remoteRowsError } from "../../target/remote-tables.ts";
import { takeTurn } from "../../target/take-turn.ts";
import type { Target } from "../../target/target.ts";
import { duplicateIn, isMissingTable, refusalIn } from "../../target/target-errors.ts";
import { type CopyColumns, copyColumns } from "../core/columns.ts";
import { nextNumberOf } from "../core/counter-text.ts";
import { createText, type ExactDefaults } from "../core/create-text.ts";
import { addIndexes, lateIndexes, withoutIndexes } from "../core/late-indexes.ts";
import { counterAlter } from "../core/own-alter-text.ts";
import { takesOnlyInserts } from "../core/row-rules.ts";
import type { RowCondition } from "../source/row-condition.ts";
import { type SourceDefinition, type SourceSchema } from "../source/source.ts";
import { runOwnAlter } from "./own-alters.ts";

export interface TargetTablePlace {
  /** Quoted, with its schema. */
  readonly name: string;
  /** This call created it. */
  readonly isNew: boolean;
  readonly definition: TableDefinition;
  readonly columns: CopyColumns;
  /** No REPLACE. */
  readonly takesOnlyInserts: boolean;
  readonly hasStricterKey: boolean;
  /** Settings of the session that writes its rows. */
  readonly session: ByteString;
}

/** The source's family and the task's routes. */
export interface StructureSource {
  readonly flavor: "mysql" | "mariadb";
  readonly router: Router;
}

/** The target's server does not know something of the source's text: syntax, charset, collation, engine, an option. */
const unknownThere: ReadonlySet<number> = new Set([1064, 1115, 1235, 1273, 1286, 1911, 4161]);
const tableExists = 1050;
/** For changes that convert no value. A strict mode would refuse rows and defaults that the source has accepted. */
export const asInSource = [`sql_mode = '${lenientMode}'`];
/** MariaDB that lets rows of versioned tables bring their own time. */
const historySince = 101_100;

export function targetName(route: Pick<Route, "schema" | "table">): string {
  return `${quoteIdentifier(bytesOf(route.schema))}.${quoteIdentifier(bytesOf(route.table))}`;
}

/**
 * False if the target has it already.
 *
 * @param schema its name in the target
 */
export async function createSchema(
  target: Target,
  schema: string,
  source: SourceSchema | null,
  flavor: StructureSource["flavor"],
  signal: AbortSignal,
): Promise<boolean> {
  if (await hasSchema(target, schema, signal)) return false;
  const dialect = dialectOf(target);
  const head = `CREATE DATABASE IF NOT EXISTS ${quoteIdentifier(schema)}`;
  const own = source !== null && dialect === flavor ? source.create.replace(/^CREATE DATABASE `(?:[^`]|``)+`/, () => head) : "";
  if (own !== "" && (await isKnownThere(() => target.ddl(bytesOf(own), { signal })))) return true;
  const options =
    source === null
      ? ""
      : ` DEFAULT CHARACTER SET ${mapCharset(source.charset, dialect).name} COLLATE ${mapCollation(source.collation, dialect, target.collations).name}`;
  await target.ddl(bytesOf(head + options), { signal });
  return true;
}

/** Throws 34019 when a table is there that lacks columns. */
export async function prepareTargetTable(
  target: Target,
  source: Pick<SourceDefinition, "definition" | "create">,
  route: Route,
  signal: AbortSignal,
  options: StructureSource & {
    readonly log?: Logger;
    readonly isJsonExact?: boolean;
    readonly where?: RowCondition | null;
    readonly lateIndexes?: boolean;
    readonly exactDefaults?: () => Promise<ExactDefaults>;
    readonly beforeCreate?: () => Promise<void>;
    readonly referenceSystems?: () => Promise<ReadonlyMap<string, number>>;
  },
): Promise<TargetTablePlace> {
  const name = targetName(route);
  let found = await readTargetTable(target, route, signal);
  const remote = await remoteRowsError(target, source.definition, found?.definition ?? null, signal);
  if (remote !== null) throw remote;
  const isNew = found === null;
  // Index options that the server does not know are only in the source's own text.
  const late = options.lateIndexes === true && !/^ {2}KEY .* `\w+`=/m.test(source.create) ? lateIndexes(source.definition) : [];
  if (found === null) {
    const exactDefaults = [...((await options.exactDefaults?.()) ?? [])];
    await options.beforeCreate?.();
    const isMade =
      dialectOf(target) === options.flavor &&
      route.extracted.length === 0 &&
      (await createByText(
        target,
        source,
        new Set(late.map((index) => index.name)),
        (await options.referenceSystems?.()) ?? new Map(),
        options,
        signal,
      ));
    if (!isMade) {
      const definition = withRoutedReferences(withoutIndexes(source.definition, late), options.router);
      const { sql, notes } = targetCreateTable(withExtractedColumns({ ...definition, schema: route.schema, name: route.table }, route), {
        dialect: dialectOf(target),
        collations: target.collations,
        version: commentVersion(target.serverVersion),
      });
      for (const note of notes) options.log?.warn("the statement differs in the target", { note, table: textOf(name) });
      // MySQL needs a default schema to report a function that generated columns cannot use (MD5).
      const named = await withStoredKeyNames(target, withTargetFolders(sql, target.flavor), route.table, signal);
      await withFreeCheckNames(named, (text) => target.ddl(bytesOf(text), { signal, schema: route.schema }));
    }
    const exact = exactDefaults.map(
      ([column, value]) =>
        `ALTER COLUMN ${quoteIdentifier(bytesOf(column))} SET DEFAULT ${typeof value === "string" ? textLiteral(value) : value}`,
    );
    if (exact.length > 0) await target.ddl(`ALTER TABLE ${name} ${exact.join(", ")}`, { signal, assignments: asInSource });
    found = await readTargetTable(target, route, signal);
  }
  if (found === null) throw dmErrors.loadRun([], new Error(`table ${textOf(name)} was created but is missing from the target`));
  const { definition } = source;
  const constants = route.extracted.map(({ column }) => column);
  const takesHistory = target.flavor === "mariadb" && commentVersion(target.serverVersion) >= historySince;
  const keepsRowStart = takesHistory && found.definition.columns.some(isRowStart);
  const columns = copyColumns(definition, found.definition, constants, {
    takesRowStart: keepsRowStart,
    isJsonExact: options.isJsonExact,
    isInAnyZone: options.where != null,
    keepsEmptyGeometry: options.flavor === "mariadb" && dialectOf(target) === "mariadb",
  });
  if ("missing" in columns) {
    throw dmErrors.loadRun(
      [],
      new Error(
        `table ${textOf(name)} in the target has no column ${columns.missing.join(", ")}, which ${definition.schema}.${definition.name} in the source has; add it there, and resume`,
      ),
    );
  }
  // Servers print an emoji in an ENUM or SET as "?", so equal definitions do not prove that the target has the member.
  const mayLackMembers = definition.columns.some(({ type }) => type.members?.some((member) => member.includes("?")));
  const isLenient = !mayLackMembers && takesSameValues(definition, found.definition, route.extracted);
  // INSERT makes the server report rows that collide on its key.
  const isStricter = hasStricterKey(definition, found.definition, { source: options.flavor, target: dialectOf(target) });
  const onlyInserts = takesOnlyInserts(found.definition) || isStricter;
  const session =
    `SET SESSION sql_mode = '${isLenient ? lenientMode : strictMode}'` +
    (takesHistory ? `, SESSION system_versioning_insert_history = ${keepsRowStart ? 1 : 0}` : "");
  return { name, isNew, definition: found.definition, columns, takesOnlyInserts: onlyInserts, hasStricterKey: isStricter, session };
}

/** False if the statement must be translated for the target. */
async function createByText(
  target: Target,
  { definition, create }: Pick<SourceDefinition, "definition" | "create">,
  without: ReadonlySet<string>,
  systems: ReadonlyMap<string, number>,
  { flavor, router }: StructureSource,
  signal: AbortSignal,
): Promise<boolean> {
  const table = (schema: string, name: string) => {
    const to = router.route(schema, name);
    return { schema: to.schema, name: to.table };
  };
  const routes = { table, schema: (schema: string) => router.routeSchema(schema) };
  const written = createText(create, definition, { flavor, routes, without, referenceSystems: systems });
  if (written === null) return false;
  const assignments = ["sql_mode = 'NO_ENGINE_SUBSTITUTION,ALLOW_INVALID_DATES'"];
  if (flavor === "mariadb") {
    // Options that the source took in spite of its server are taken here, too.
    assignments[0] = "sql_mode = 'NO_ENGINE_SUBSTITUTION,ALLOW_INVALID_DATES,IGNORE_BAD_TABLE_OPTIONS'";
    assignments.push("innodb_strict_mode = 0");
  }
  const { schema, sequences, afterwards } = written;
  const route = router.route(definition.schema, definition.name);
  const text = await withStoredKeyNames(target, written.text, route.table, signal);
  const run = async () => {
    const isMade = await target.ddl(bytesOf(text), { signal, schema, assignments, expects: [tableExists] });
    if (isMade) await dropDefaults(target, route, afterwards, assignments, signal);
    return isMade;
  };
  return await isKnownThere(async () => {
    // A dropped or excluded sequence must exist while the table is created.
    const made: string[] = [];
    for (const sequence of sequences) {
      const name = `${quoteIdentifier(bytesOf(sequence.schema))}.${quoteIdentifier(bytesOf(sequence.name))}`;
      if (await target.ddl(`CREATE SEQUENCE ${name}`, { signal, expects: [tableExists] })) made.push(name);
    }
    try {
      return await run();
    } finally {
      for (const name of made) await target.ddl(`DROP SEQUENCE ${name}`, { signal });
    }
  });
}

/** Runs `clausesDroppingDefaults`. If the target refuses them, it only takes more inserts, which the comparison of definitions reports. */
export async function dropDefaults(
  target: Target,
  route: Route,
  clauses: readonly string[],
  assignments: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (clauses.length === 0) return;
  await target.ddl(`ALTER TABLE ${targetName(route)} ${bytesOf(clauses.join(", "))}`, { signal, assignments }).catch((error: unknown) => {
    if (refusalIn(error) === null) throw error;
  });
}

/** False when the target's server does not know something of the statement. */
async function isKnownThere(run: () => Promise<boolean>): Promise<boolean> {
  try {
    await run();
    return true;
  } catch (error) {
    if (unknownThere.has(refusalIn(error)?.errno ?? 0)) return false;
    throw error;
  }
}

/** After the rows are copied, adds the deferred indexes and advances the AUTO_INCREMENT counter to the source's. */
export async function finishTargetTable(
  target: Target,
  source: TableDefinition,
  route: Route,
  options: { readonly isOurs: boolean; readonly nextNumber: bigint },
  signal: AbortSignal,
): Promise<void> {
  const isIndexed = options.isOurs && lateIndexes(source).length > 0;
  if (!isIndexed && options.nextNumber <= 1n) return;
  const found = await readTargetTable(target, route, signal);
  if (found === null) return;
  const alters = isIndexed ? addIndexes({ schema: route.schema, name: route.table }, source, found.definition, dialectOf(target)) : [];
  for (const sql of alters)
    await runOwnAlter(target, found.definition, bytesOf(sql), { signal, schema: route.schema, assignments: asInSource });
  await raiseCounter(target, route, found, options.nextNumber, signal);
}

/** `found` is the target's table. */
export async function raiseCounter(
  target: Target,
  route: Route,
  found: Pick<SourceDefinition, "definition" | "create">,
  nextNumber: bigint,
  signal: AbortSignal,
): Promise<void> {
  const { columns, engine = "" } = found.definition;
  // These engines keep a counter for a column that the table has yet to get.
  const hasCounter = columns.some(({ autoIncrement }) => autoIncrement === true) || /^(?:myisam|aria)$/i.test(engine);
  if (!hasCounter || nextNumberOf(found.create) >= nextNumber) return;
  // The statement would also lower a counter that another source has raised meanwhile.
  await using _turn = await takeTurn(target, `${route.schema}.${route.table}`, signal);
  if (nextNumberOf((await readTargetTable(target, route, signal))?.create ?? "") >= nextNumber) return;
  const alter = counterAlter({ schema: route.schema, name: route.table }, nextNumber);
  await runOwnAlter(target, found.definition, bytesOf(alter), { signal, assignments: asInSource });
}

/**
 * Early releases of MySQL 8.0 do not cascade into a table that was created before its parent, until that table is altered. Call it
 * when all tables exist.
 */
export async function linkForeignKeys(target: Target, source: TableDefinition, route: Route, signal: AbortSignal): Promise<void> {
  if (source.foreignKeys.length === 0 || dialectOf(target) !== "mysql" || !target.serverVersion.startsWith("8.0.")) return;
  const found = await readTargetTable(target, route, signal);
  if (found === null) return;
  const alter = `ALTER TABLE ${targetName(route)} COMMENT ${bytesOf(quoteText(found.definition.comment ?? ""))}`;
  await runOwnAlter(target, found.definition, alter, { signal });
}

export async function countTargetRows(target: Target, route: Route, signal: AbortSignal): Promise<number> {
  const { rows } = await target.query(`SELECT COUNT(*) FROM ${targetName(route)}`, signal);
  return Number(rows[0]?.[0]);
}

/** A duplicate that the table's stricter key explains becomes 36105. */
export function explainDuplicate(error: unknown, place: TargetTablePlace): unknown {
  const refusal = place.hasStricterKey && !dmErrors.shardKeysCollide.is(error) ? duplicateIn(error) : null;
  return refusal === null ? error : dmErrors.stricterKey([textOf(place.name), textOf(refusal.message)], refusal);
}

/** Whether the table has been altered so that rows which were written for `place` may have been cut, garbled or replaced. */
export async function hasLeftPlace(target: Target, route: Route, { definition }: TargetTablePlace, signal: AbortSignal): Promise<boolean> {
  const now = (await readTargetTable(target, route, signal))?.definition;
  if (now === undefined) return true;
  // A key that is gone has cost no row.
  const indexes = definition.indexes.filter((index) => hasIndex(now, nameOf(index)));
  return outdatesPlans({ ...definition, indexes }, now);
}

/** How the target's table tells rows apart, compared with the source's. Also for a table that the copy has yet to create. */
export async function targetKey(
  { target, flavor }: { readonly target: Target; readonly flavor: ServerFlavor },
  source: TableDefinition,
  route: Route,
  signal: AbortSignal,
): Promise<"none" | "stricter" | "fitting"> {
  const found = await readTargetTable(target, route, signal);
  const servers = { source: flavor, target: dialectOf(target) };
  if (found === null ? getsStricterKey(source, servers, target.collations) : hasStricterKey(source, found.definition, servers))
    return "stricter";
  if (found === null) return "fitting";
  // A key that the target numbers by itself finds no row of the source.
  const isWritten = (name: string) =>
    findColumn(source.columns, name) !== undefined || route.extracted.some(({ column }) => column.toLowerCase() === name.toLowerCase());
  return hasRowKey({
    ...found.definition,
    indexes: found.definition.indexes.filter(({ parts }) => parts.every(({ column }) => isWritten(column ?? ""))),
  })
    ? "fitting"
    : "none";
}

/** Its CREATE statement, or null if there is none. Throws 36207 if a view has its name. */
export async function showTargetTable(target: Target, route: Route, signal: AbortSignal): Promise<string | null> {
  try {
    const text = tableText(await target.queryTable(`SHOW CREATE TABLE ${targetName(route)}`, signal));
    if (text === null) throw dmErrors.viewInTheWay([quoteTable(route.schema, route.table)]);
    return shownTable(text);
  } catch (error) {
    if (isMissingTable(error)) return null;
    throw error;
  }
}

/** The same, parsed. */
export async function readTargetTable(
  target: Target,
  route: Route,
  signal: AbortSignal,
): Promise<Pick<SourceDefinition, "definition" | "create"> | null> {
  const create = await showTargetTable(target, route, signal);
  return create === null ? null : { definition: parseCreateTable(create, { schema: route.schema, flavor: target.flavor }), create };
}
