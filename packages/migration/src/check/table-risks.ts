/** What may make one table differ in the target. The precheck asks before a start, and replication after each change of the table. */

import type { CodedError } from "@skein/base";
import { type Connection, type ForeignKeyDefinition, quoteTable, type TableDefinition } from "@skein/mysql";
import type { Router } from "../filter/core/router.ts";
import { losesJsonTypes } from "../sync/ddl/server-defaults.ts";
import { isCascading } from "../sync/rows/core/foreign-key-roles.ts";
import { liveParentRisks } from "../target/own-source.ts";
import type { FilterRisks } from "./core/filter-risks.ts";
import { regexRisks, unloggedRisks, versionRisks } from "./core/generated-risks.ts";
import {
  fullTextRisks,
  memberCascadeRisks,
  shallowCascadeRisks,
  staleDeleteRisks,
  unpaddedCharRisks,
  virtualIndexRisks,
} from "./core/missed-cascades.ts";
import { constantDefaultRisks } from "./core/session-risks.ts";
import { cascadeRisks, checkedKeyRisks, jsonRisks, partitionRisks, valueRisks } from "./core/value-risks.ts";
import { missingParentRisks } from "./missing-parents.ts";
import { unknownZoneRisks } from "./unknown-zones.ts";

export interface Migration {
  readonly source: Pick<Connection, "flavor" | "serverVersion" | "isTiDB">;
  readonly target: Connection;
  /** Which servers log their cascades, since they do not leave them to InnoDB. */
  readonly logsCascades: Readonly<Record<"source" | "target", boolean>>;
  /** Of another source table; null if it is not known. */
  readonly definitionOf: (schema: string, table: string) => TableDefinition | null;
  /** The routes, if the target is the source's own server. */
  readonly routesWithin: Router | null;
  /** Null for a task that does not replicate. */
  readonly replication: Replication | null;
}

interface Replication {
  readonly isMigrated: (schema: string, table: string) => boolean;
  /** Whether the updates of a table, by its quoted name, cascade into a migrated one. */
  readonly cascadesUpdates: (table: string) => boolean;
  readonly filterRisks: FilterRisks;
}

/** `there` is null if the target has no such table yet. */
export async function tableRisks(
  own: TableDefinition,
  there: TableDefinition | null,
  migration: Migration,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const { source, target, routesWithin, replication } = migration;
  return [
    ...(await definitionRisks(own, there, source.flavor, target, signal)),
    ...versionRisks(own, there, source, target),
    ...(losesJsonTypes(source, target) ? jsonRisks(own, there) : []),
    ...otherCascadeRisks(own, there, migration),
    ...(replication === null ? [] : replicationRisks(own, there, migration, replication)),
    ...(routesWithin === null ? [] : liveParentRisks(own, there, routesWithin)),
    ...(there === null ? [] : await missingParentRisks(target, own, keysToOutside(own, migration), there, signal)),
  ];
}

/** Without those whose cascades have a warning of their own. */
function keysToOutside({ schema, name, foreignKeys }: TableDefinition, { logsCascades, replication }: Migration): ForeignKeyDefinition[] {
  if (replication === null) return [];
  return foreignKeys.filter(
    ({ referencedSchema, referencedTable, onDelete, onUpdate }) =>
      !replication.isMigrated(referencedSchema ?? schema, referencedTable) &&
      (logsCascades.source || !(isCascading([onDelete, onUpdate]) || replication.cascadesUpdates(quoteTable(schema, name)))),
  );
}

/** The part that needs no more of the source than a dump tells. */
export async function definitionRisks(
  own: TableDefinition,
  there: TableDefinition | null,
  flavor: Connection["flavor"],
  target: Pick<Connection, "flavor" | "isTiDB" | "query">,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const hasMysql = flavor === "mysql" || (target.flavor === "mysql" && !target.isTiDB);
  return [
    ...valueRisks(own, there, target.isTiDB, flavor !== target.flavor),
    ...(hasMysql ? partitionRisks(own, there) : []),
    ...(flavor === "mariadb" && target.flavor === "mariadb" ? regexRisks(own, there) : []),
    ...(flavor === "mariadb" || target.flavor === "mariadb" ? constantDefaultRisks(own, there) : []),
    ...(await unknownZoneRisks(target, there ?? own, signal)),
  ];
}

/** Cascades that the target runs differently: for replicated changes, and in any task for the user's own after the switch. */
function otherCascadeRisks(own: TableDefinition, there: TableDefinition | null, migration: Migration): CodedError[] {
  const { source, target, logsCascades, definitionOf } = migration;
  if (logsCascades.source) return [];
  const cascadesInMysqlInnodb = target.flavor === "mysql" && !target.isTiDB && !logsCascades.target;
  return [
    ...shallowCascadeRisks(own, there, target.flavor),
    ...(logsCascades.target ? memberCascadeRisks(own) : []),
    ...(source.flavor === "mysql" && target.flavor === "mariadb" ? unpaddedCharRisks(own, definitionOf) : []),
    ...(source.flavor === "mariadb" && cascadesInMysqlInnodb ? fullTextRisks(there ?? own) : []),
  ];
}

function replicationRisks(
  own: TableDefinition,
  there: TableDefinition | null,
  { source, target, logsCascades }: Migration,
  { isMigrated, cascadesUpdates, filterRisks }: Replication,
): CodedError[] {
  const risks = [...unloggedRisks(own, there, source), ...filterRisks(own, there, logsCascades.source)];
  if (logsCascades.source) return [...staleDeleteRisks(own), ...risks];
  return [
    ...cascadeRisks(own, isMigrated),
    ...checkedKeyRisks(own, isMigrated, cascadesUpdates),
    ...(target.flavor === "mariadb" ? virtualIndexRisks(there ?? own) : []),
    ...risks,
  ];
}
