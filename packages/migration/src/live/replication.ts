/** The Sync step of a subtask: first completes an update that added tables, then replicates, up to `--until` if that is set. */
import { isAbort } from "@skein/base";
import { dmErrors } from "../errors.ts";
import type { SyncUnit } from "../sync/sync-unit.ts";
import { codedTargetError } from "../target/target-errors.ts";
import type { Unit } from "../unit.ts";
import { Addition, type ReplicationOptions } from "./addition.ts";
import { type ScopeChanges, settleScope } from "./changed-scope.ts";
import { createGate } from "./gate.ts";
import { runUntil } from "./run-until.ts";
import { connect } from "./servers.ts";
import { UnitRunner } from "./unit-runner.ts";

export interface Replication extends Unit {
  /** The stream that operators' commands go to. */
  stream(): SyncUnit;
}

export async function openReplication(given: ReplicationOptions, opening: AbortSignal): Promise<Replication> {
  const { world, config, throttle } = given;
  const { former, warnings } = await scopeChanges(given, opening);
  for (const error of warnings) world.log.warn("rows may differ in the target", { task: config.name, source: config.sourceId, error });
  if (former.length > 0 && config.until !== undefined) throw dmErrors.tablesBeingAdded(["--until"]);
  const whole = { gate: createGate(throttle, null) };
  // A stream holds nothing until it runs, so this one can answer for status even if another takes its place.
  let main = await given.openMain(whole);
  const options: ReplicationOptions = { ...given, openMain: async (stream) => (main = await given.openMain(stream)) };
  const runner = new UnitRunner(world);
  let addition = former.length === 0 ? null : new Addition(options, runner, former);
  const stopped = new AbortController();

  const replicate = async (signal: AbortSignal) => {
    if (addition !== null) {
      await addition.run(signal);
      await options.openMain(whole);
      addition = null;
    }
    if (config.until === undefined) await runner.run(main, signal);
    else await runUntil(options, runner, config.until, signal);
  };
  return {
    kind: "Sync",
    get epoch() {
      return main.epoch ?? 0;
    },
    stream: () => addition?.failedStream ?? main,
    run: (signal) =>
      replicate(AbortSignal.any([signal, stopped.signal])).catch((error: unknown) => {
        if (signal.aborted || !runner.isStopping || !isAbort(error)) throw error;
      }),
    stop: async (graceMs) => {
      await runner.stop(graceMs);
      stopped.abort(new DOMException("replication has stopped", "AbortError"));
    },
    status: () => {
      const status = main.status();
      if (status.kind !== "Sync") return status;
      const sync = { ...status.sync, warnings: [...warnings, ...(status.sync.warnings ?? [])] };
      return { ...status, sync: addition?.amend(sync) ?? sync };
    },
    [Symbol.asyncDispose]: () => main[Symbol.asyncDispose](),
  };
}

async function scopeChanges({ world, config }: ReplicationOptions, signal: AbortSignal): Promise<ScopeChanges> {
  await using source = await connect(world, config.from, signal).catch((error: unknown) => {
    signal.throwIfAborted();
    throw dmErrors.databaseDriver([], error).with({ scope: "upstream" });
  });
  try {
    await using target = await connect(world, config.to, signal);
    return await settleScope({ source, target, config, signal });
  } catch (error) {
    signal.throwIfAborted();
    throw codedTargetError(error, "the list of added tables");
  }
}
