/** What a run of replication takes from the task and from its two servers before it starts. */
import { type Connection, createSchemaTracker, type SchemaTracker } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { lenientMode } from "../../target/core/strictness.ts";
import { type Target, type TargetConfig } from "../../target/target.ts";
import { readCollationNames, readServerDefaults, type ServerDefaults } from "../ddl/server-defaults.ts";
import type { ApplierOptions } from "../rows/applier.ts";

/** Properties reported by the source server. */
interface SourceFacts {
  readonly defaults: ServerDefaults;
  readonly collationNames: ReadonlyMap<number, string>;
  readonly tracker: SchemaTracker;
}

export async function readSourceFacts(source: Connection, flavor: Connection["flavor"], signal: AbortSignal): Promise<SourceFacts> {
  const defaults = await readServerDefaults(source, signal);
  const { version, charset, collation, collations, lowerCaseTableNames } = defaults;
  const tracker = createSchemaTracker({
    flavor,
    version,
    serverDefaults: { collations, ...(charset === null ? {} : { charset }), ...(collation === null ? {} : { collation }) },
    lowerCaseTableNames,
  });
  return { defaults, collationNames: await readCollationNames(source, signal), tracker };
}

export function targetConfig(config: SubtaskConfig, connections: number): TargetConfig {
  return {
    endpoint: endpointOf(config.to),
    task: config.name,
    sourceId: config.sourceId,
    metaSchema: config.metaSchema,
    connectionsMax: Math.max(2, connections),
    session: config.to.session,
    collations: config.formerCollations,
    // Accept whatever the source accepted. Tables that are narrower in the target use strict mode separately.
    sqlMode: lenientMode,
  };
}

export async function applierSettings(
  syncer: SubtaskConfig["syncer"],
  target: Target,
  signal: AbortSignal,
): Promise<Pick<ApplierOptions, "limits" | "batchChangesMax" | "batchBytesMax" | "flushIntervalMs">> {
  const { rows } = await target.query("SELECT @@max_allowed_packet", signal);
  return {
    limits: {
      lanesMax: syncer.workerCount,
      statementRowsMax: syncer.multipleRows || syncer.compact ? 500 : Math.max(1, syncer.batch),
      statementBytesMax: 512 * 1024,
      laneRowsMin: 256,
      packetBytesMax: Number(rows[0]?.[0] ?? 16 * 1024 * 1024),
      multipleRows: true,
    },
    batchChangesMax: 8_000,
    batchBytesMax: 3 * 1024 * 1024,
    flushIntervalMs: syncer.checkpointFlushIntervalMs,
  };
}
