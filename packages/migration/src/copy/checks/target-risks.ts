/** What the prechecks say of the target. It may have changed since, and they know only the source's tables, not those of a dump. */

import type { CodedError } from "@skein/base";
import { dialectOf, quoteTable, type ServerFlavor, type TableDefinition } from "@skein/mysql";
import { collationRisks, collationsOf } from "../../check/core/collation-risks.ts";
import { keyOrderRisks, orderedKeysOf } from "../../check/core/key-order.ts";
import { deleteLinks, memberCascadeRisks, missedCascadeRisks, paddedCascadeRisks } from "../../check/core/missed-cascades.ts";
import { storageRisks } from "../../check/core/storage-risks.ts";
import { routeSchemas, schemaRisks } from "../../check/schema-defaults.ts";
import { writtenTableRisks } from "../../check/target-contents.ts";
import { doesSync } from "../../config/task-mode.ts";
import type { Route } from "../../filter/core/router.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { nameFolding, readServerDefaults } from "../../sync/ddl/server-defaults.ts";
import { textOf } from "../../target/core/meta-tables.ts";
import { storeWarning } from "../../target/row-warning-store.ts";
import type { CopyRun } from "../copy-run.ts";
import type { LoadedStructures, LoadedTable } from "../dump/loaded-tables.ts";
import { logsCascades } from "../source/source.ts";

type Run = Pick<CopyRun, "world" | "config" | "target">;

/** Triggers, events, and names that mean one table. Stored, since dropping a trigger does not undo what it has written. */
export async function warnOfOtherWriters(run: Run, tables: Iterable<{ readonly route: Route }>, signal: AbortSignal): Promise<void> {
  const { config, target } = run;
  const written = new Set([...tables].map(({ route }) => quoteTable(route.schema, route.table)));
  const fold = nameFolding(await readServerDefaults(target, signal));
  const { sameTables, programs } = await writtenTableRisks(target, written, fold, signal, textOf);
  // Replication reports the names for as long as they clash.
  const isLast = !doesSync(config);
  for (const risk of [...(isLast ? sameTables : []), ...programs]) await storeWarning(run, risk.detail, risk, signal);
}

/** For a `full` task, whose source may have changed these tables since the prechecks. */
export function translationRisks({ tables, target, flavor }: CopyRun): CodedError[] {
  const dialect = dialectOf(target);
  const created = tables.flatMap(({ row }) => (row.isTargetOurs ? (row.definition ?? []) : []));
  return [
    ...collationRisks(created.flatMap(collationsOf), [flavor], dialect, target.collations),
    ...(flavor === dialect ? [] : storageRisks(created, dialect)),
  ];
}

/** The collations, storage options, database defaults and cascades of a dump that the target does not have. */
export async function dumpRisks(
  { config, target, flavor }: Pick<Run, "config" | "target"> & { readonly flavor: ServerFlavor },
  { tables, schemas }: LoadedStructures,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const dialect = dialectOf(target);
  const listed = [...schemas].map(([name, { collation }]) => ({ name, collation }));
  const routed = routeSchemas(listed, selectionOf(config), flavor);
  const fold = nameFolding(await readServerDefaults(target, signal));
  const collations = [
    ...tables.values().flatMap(({ definition }) => collationsOf(definition)),
    ...routed.map(({ collation }) => collation),
  ];
  const created = [...tables.values()].flatMap(({ definition, place }) => (place.isNew || isPlain(place.definition) ? [definition] : []));
  return [
    ...(await schemaRisks(target, routed, config.metaSchema, fold, signal, textOf)),
    ...collationRisks(collations, [flavor], dialect, target.collations),
    ...(flavor === dialect ? [] : storageRisks(created, dialect)),
    ...(await dumpedKeyRisks(target, [...tables.values()], signal)),
  ];
}

/** A dump does not tell how its server ran foreign keys. Nearly all leave them to InnoDB. */
async function dumpedKeyRisks(target: Run["target"], tables: readonly LoadedTable[], signal: AbortSignal): Promise<CodedError[]> {
  const definitions = tables.map(({ definition }) => definition);
  const runsKeys = await target.readTables((connection) => logsCascades(connection, signal), signal);
  const keys = tables.flatMap(({ definition, place }) => orderedKeysOf(definition, { ...definition, schema: place.definition.schema }));
  return [
    ...(runsKeys
      ? [...missedCascadeRisks(deleteLinks(definitions)), ...paddedCascadeRisks(definitions), ...definitions.flatMap(memberCascadeRisks)]
      : []),
    ...keyOrderRisks(keys, { target, logsCascades: { source: false, target: runsKeys } }),
  ];
}

/** A load that resumes finds the tables that it created. Those that the user made with other storage need no warning. */
const isPlain = ({ engine, options = [] }: TableDefinition): boolean => engine === "InnoDB" && options.length === 0;
