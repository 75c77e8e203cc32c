/** A comparison of all sources of a running task, for commands that need an answer now. */
import type { World } from "@skein/base";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import type { SubTaskStatusMessage } from "../wire/messages.ts";
import { type Applied, appliedUpTo, stallReason } from "./applied.ts";
import { type LogMark, logEnd } from "./change-log.ts";
import { describeDifference } from "./core/rows.ts";
import { scopeOfTask } from "./core/scope.ts";
import { type LiveComparison, openLiveComparison } from "./live-comparison.ts";
import { createServers, type Servers } from "./servers.ts";

export interface RunningTask {
  readonly world: World;
  readonly subtasks: readonly [SubtaskConfig, ...SubtaskConfig[]];
  /** Undefined if its worker does not answer. */
  readonly status: (source: string, signal: AbortSignal) => Promise<SubTaskStatusMessage | undefined>;
}

const lanes = 4;
const pollMs = 20;
const stalledMsMax = 60_000;
/** A difference is confirmed in three rounds, or five if its key finds nothing. */
const settleRoundsMax = 6;
const stalledReadsMax = 20;
const shownMax = 20;

export function serversOf({ world, subtasks }: RunningTask): Servers {
  const sources = subtasks.map(({ from }) => from);
  return createServers(world, sources, subtasks[0].to, lanes);
}

export function openTaskComparison(task: RunningTask, servers: Servers, starts: readonly LogMark[], signal: AbortSignal) {
  const options = { world: task.world, servers, starts, scopes: task.subtasks.map((subtask) => scopeOfTask(subtask)), lanes };
  return openLiveComparison({ ...options, keysOnly: false, lookupKeysMax: 500, sharesTarget: false, scanRestFactor: 0 }, signal);
}

/** Waits until the target has all that the sources have now, and returns those positions. */
export function drain(task: RunningTask, servers: Servers, signal: AbortSignal): Promise<LogMark[]> {
  const { clock } = task.world;
  return Promise.all(
    task.subtasks.map(async (config, at) => {
      const end = await logEnd(servers.at(at), signal, config.enableGtid);
      const refuse = (why: string) => dmErrors.notReplicating([config.name, config.sourceId, why]);
      let last = { position: "", atMs: clock.monotonicMs() };
      for (;;) {
        const status = await task.status(config.sourceId, signal);
        if (status !== undefined && ["Paused", "Stopped", "Finished"].includes(status.stage)) throw refuse(`it is ${status.stage}`);
        if (status?.unit === "Load") throw refuse("it is still copying");
        if (status?.detail?.isAddingTables === true) throw refuse("it is still adding tables");
        const sync = (status?.sync ?? null) as Applied | null;
        if (sync !== null && appliedUpTo(end, sync, config) === end) return end;
        if (sync !== null && sync.syncerBinlog !== last.position) last = { position: sync.syncerBinlog, atMs: clock.monotonicMs() };
        if (clock.monotonicMs() - last.atMs > stalledMsMax) throw refuse(stallReason(sync, stalledMsMax / 1000));
        await clock.sleep(pollMs, signal);
      }
    }),
  );
}

/**
 * Compares until every row is equal or confirmed as different. Rows that keep changing stay open.
 * `sourceEnds` returns positions that the target has reached.
 */
export async function settle(live: LiveComparison, sourceEnds: () => Promise<LogMark[]>, signal: AbortSignal): Promise<void> {
  for (let round = 0; round < settleRoundsMax; round++) {
    await readAll(live, await sourceEnds(), signal);
    const open = live.open.filter(({ pairing }) => pairing.table !== null);
    const openRows = open.reduce((sum, { ledger }) => sum + ledger.rows.size, 0);
    if (openRows === live.confirmed.length && open.every(({ ledger }) => ledger.rows.size > 0)) return;
    await live.check(signal);
  }
  await readAll(live, await sourceEnds(), signal);
}

async function readAll(live: LiveComparison, sourceEnds: readonly LogMark[], signal: AbortSignal): Promise<void> {
  const ends = (await live.ends(signal)).map((end, at) => sourceEnds[at] ?? end);
  for (let stalled = 0; stalled < stalledReadsMax;) {
    const before = JSON.stringify(live.marks);
    await live.read(ends, signal);
    if (live.hasRead(ends)) return;
    if (JSON.stringify(live.marks) === before) stalled++;
    await live.check(signal);
  }
  throw dmErrors.binlogEvent(["the stream keeps ending before the end of the log"]);
}

/** The first differences in structure and rows, a line each. */
export function describeDifferences(live: LiveComparison): string[] {
  const { confirmed } = live;
  return [
    ...live.open.flatMap(({ pairing }) => (pairing.table === null ? [`${pairing.id}: ${pairing.reason}`] : [])).slice(0, shownMax),
    ...confirmed.slice(0, shownMax).map(({ pairing, table, difference }) => `${pairing.id} ${describeDifference(table, difference)}`),
    ...(confirmed.length > shownMax ? [`and at least ${confirmed.length - shownMax} more rows`] : []),
  ];
}
