/** The units of this build, as a worker opens them. */

import { openConnection, quoteIdentifier, quoteTable, quoteText } from "@skein/mysql";
import { loadCopyState } from "../copy/copy-store.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { createDumpUnit } from "../copy/dump/dump-unit.ts";
import { createLoadUnit } from "../copy/dump/load-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { openReplication } from "../live/replication.ts";
import { Supervisor } from "../live/supervisor.ts";
import { hasStartPosition } from "../sync/log/start-point.ts";
import { createSyncUnit } from "../sync/sync-unit.ts";
import { codedTargetError, isMissingTable } from "../target/target-errors.ts";
import type { Unit } from "../unit.ts";
import type { StepKind } from "./core/subtask.ts";
import type { FirstStep, OpenUnit, SyncControl, UnitContext } from "./unit-context.ts";
import { upgradeMeta } from "./upgrade-meta.ts";

export const openUnit: OpenUnit = async (step: StepKind, context: UnitContext) => {
  const { world, config, worker, subtasks } = context;
  if (step !== "dump") await upgradeMeta(context);
  const supervisor = new Supervisor(world, config);
  const pace = supervisor.throttle?.pace;
  switch (step) {
    case "copy":
      return supervisor.supervise(createCopyUnit(world, config, { worker, pace, subtasks }));
    case "dump":
      return supervisor.supervise(createDumpUnit(world, config, pace));
    case "load":
      return supervisor.supervise(createLoadUnit(world, config, { worker, subtasks }, pace));
    case "sync":
      return openSync(context, supervisor);
  }
};

async function openSync(context: UnitContext, supervisor: Supervisor): Promise<Unit & SyncControl> {
  const { world, worker, signal, subtasks } = context;
  const config = { ...context.config, serverId: await context.streamId() };
  const start = { ...context.start, startTime: "", safeModeDurationMs: null };
  const replication = await openReplication(
    {
      world,
      config,
      worker,
      subtasks,
      throttle: supervisor.throttle,
      openMain: async (stream) =>
        createSyncUnit({ ...context, ...stream, config, pace: supervisor.throttle?.pace, copy: await watermarks(context) }),
      openAdded: async (added, stream) =>
        createSyncUnit({
          world,
          worker,
          signal,
          start,
          startId: context.startId,
          instructions: context.instructions,
          relay: context.relay,
          ...stream,
          config: added,
          copy: await watermarks({ ...context, config: added }),
        }),
    },
    signal,
  );
  const control: SyncControl = {
    handleError: (request) => replication.stream().handleError(request),
    confirmSynced: () => replication.stream().confirmSynced(),
    operateSchema: (request) => replication.stream().operateSchema(request),
  };
  return Object.assign(supervisor.supervise(replication), control);
}

/** A target that has only lost its last commits still knows the source, and its records still fit its rows. */
async function refuseLostProgress(context: UnitContext, formerCheckpoint: string): Promise<void> {
  const { config, start } = context;
  // Such a task would start again at the source's end.
  if (config.mode === "incremental" && start.startTime === "" && !hasStartPosition(config)) throw dmErrors.startLost([formerCheckpoint]);
  if (!(await hasRecord(context, "fence", "TRUE"))) throw dmErrors.progressLost([quoteIdentifier(config.metaSchema)]);
}

/** Where a run begins: with Sync when that has left a checkpoint in the target. */
export const firstStep: FirstStep = async (steps, context) => {
  const { formerCheckpoint = "" } = context;
  const sync = steps.indexOf("sync");
  if (sync <= 0 && formerCheckpoint === "") return 0;
  if (await hasCheckpoint(context)) return Math.max(sync, 0);
  if (formerCheckpoint !== "") await refuseLostProgress(context, formerCheckpoint);
  return 0;
};

const hasCheckpoint = (context: UnitContext) => hasRecord(context, "syncer_checkpoint", "is_global = 1");

async function hasRecord({ world, config, signal }: UnitContext, suffix: string, condition: string): Promise<boolean> {
  try {
    await using connection = await openConnection(world, endpointOf(config.to), { mode: "text", signal });
    const table = quoteTable(config.metaSchema, `${config.name}_${suffix}`);
    const { rows } = await connection.query(`SELECT 1 FROM ${table} WHERE id = ${quoteText(config.sourceId)} AND ${condition}`, signal);
    return rows.length > 0;
  } catch (error) {
    signal.throwIfAborted();
    // No meta schema, or no table: nothing has run yet.
    if (isMissingTable(error)) return false;
    throw codedTargetError(error, "the checkpoint");
  }
}

/** The full copy's state in the target; null for an incremental task. */
async function watermarks({ world, config, signal }: UnitContext) {
  if (config.mode === "incremental") return null;
  try {
    await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes", signal });
    return await loadCopyState(connection, config, config.flavor === "mariadb" ? "mariadb" : "mysql", signal);
  } catch (error) {
    signal.throwIfAborted();
    throw codedTargetError(error, "the copy's progress");
  }
}
