/**
 * Shows that both sides are equal. All rows are compared while the application still writes. Once the source is read-only, only the
 * rows that any server's log has named since then are left.
 */
import { caughtUpWithSequences, isSequence } from "../compare/carry-sequences.ts";
import type { Pairing } from "../compare/catalog.ts";
import { logEnd, whyLogIncomplete } from "../compare/change-log.ts";
import type { KeptRows } from "../compare/core/kept-rows.ts";
import { extraRows, readKeptRows, settleWithoutExtraRows } from "../compare/extra-rows.ts";
import type { LiveComparison } from "../compare/live-comparison.ts";
import { describeDifferences, drain, openTaskComparison } from "../compare/task-comparison.ts";
import { dmErrors } from "../errors.ts";
import { secondsText } from "./core/messages.ts";
import type { RunContext } from "./run-context.ts";

export interface Proof {
  readonly live: LiveComparison;
  /** All rows are compared again while the source is read-only. */
  readonly repeatsAll: boolean;
  readonly kept: KeptRows;
}

const loggedEngine = /^(?:innodb|myisam|aria|rocksdb)$/i;

/** Sequences, and other engines such as MERGE, MEMORY and FEDERATED, can change without a log entry under their name. */
function mayChangeUnlogged(pairing: Pairing): boolean {
  const { table } = pairing;
  const sides = table === null ? [] : [...table.sources, table.target];
  return isSequence(pairing) || sides.some(({ definition }) => !loggedEngine.test(definition.engine ?? "innodb"));
}

export async function beginProof(run: RunContext, signal: AbortSignal): Promise<Proof> {
  const { master, servers, task, request, say } = run;
  const starts = await drain(task, servers, signal);
  const gaps = await Promise.all([...servers.sources, servers.target].map((server) => whyLogIncomplete(master.world, server, signal)));
  if (gaps.at(-1) === null) starts.push(await logEnd(servers.target, signal));
  const live = await openTaskComparison(task, servers, starts, signal);
  run.count(() => live.rowsCompared);
  checkCoverage(run, live);
  for (const { id, isSkipped, reason, table } of live.pairings) {
    if (isSkipped) run.note(`${id} is not compared: ${reason}.`);
    if (table !== null && table.targetOnly.length > 0) run.note(`only the new side has ${table.targetOnly.join(", ")} in ${id}.`);
  }
  const names = [...task.subtasks.map(({ sourceId }) => `source ${sourceId}`), "the new side"];
  const blindness = gaps.flatMap((gap, at) => (gap === null ? [] : [`${names[at]} ${gap}`])).join("; ");
  const isBlind = blindness !== "";
  if (isBlind && request.compare === "changes") run.note(`direct writes may go unnoticed: ${blindness}.`);
  if (isBlind && request.compare === "") say(`All rows are compared again once writes have stopped: ${blindness}.`);
  return {
    live,
    kept: await readKeptRows(task, servers, signal),
    repeatsAll: request.compare === "all" || (isBlind && request.compare === ""),
  };
}

/** Throws 43104 for a confirmed difference. Returns an estimate of how long `completeProof` would take. */
export async function compareOnline(run: RunContext, proof: Proof, signal: AbortSignal): Promise<number> {
  const { live, repeatsAll } = proof;
  const { clock } = run.master.world;
  const startedMs = clock.monotonicMs();
  for (const { ledger } of live.tables.values()) ledger.needsScan = true;
  await catchUp(run, proof, signal);
  const scannedMs = clock.monotonicMs();
  run.say(`Compared all rows of ${comparedCount(live)} tables in ${secondsText(scannedMs - startedMs)}.`);
  if (repeatsAll) return scannedMs - startedMs;
  await live.check(signal);
  await drain(run.task, run.servers, signal);
  return clock.monotonicMs() - scannedMs;
}

/** Call once the sources are read-only. Returns a summary only if no row is left open. */
export async function completeProof(run: RunContext, proof: Proof, signal: AbortSignal): Promise<string> {
  const { live, repeatsAll } = proof;
  const frozenAt = await drain(run.task, run.servers, signal);
  for (const pairing of live.pairings) if (repeatsAll || mayChangeUnlogged(pairing)) live.distrust(pairing.id);
  const rowsBefore = live.rowsCompared;
  await catchUp(run, proof, signal);
  checkCoverage(run, live);
  const written = [...(await live.changesSince(frozenAt, signal)).tables, ...live.open.map(({ pairing }) => pairing.id)];
  if (written.length > 0) throw dmErrors.stillWritten([[...new Set(written)].join(", ")]);
  const skipped = live.pairings.length - comparedCount(live);
  const again = `${live.rowsCompared - rowsBefore} rows compared again after writes stopped`;
  return `${comparedCount(live)} tables are equal (${again})${skipped === 0 ? "" : `; ${skipped} were not compared`}.`;
}

async function catchUp({ task, servers, request, say, note }: RunContext, { live, kept }: Proof, signal: AbortSignal): Promise<void> {
  const accepted = request.allowExtra ? kept : () => null;
  const ends = () => caughtUpWithSequences(servers, live.pairings, () => drain(task, servers, signal), signal);
  for (const { text } of await settleWithoutExtraRows(live, ends, accepted, signal)) note(`${text}. They are accepted.`);
  const differences = describeDifferences(live);
  for (const line of differences) say(line);
  for (const { text } of request.allowExtra ? [] : extraRows(live, kept)) say(`${text}. If they are to stay, add --allow-extra.`);
  if (differences.length > 0) throw dmErrors.rowsDiffer([task.subtasks[0].name]);
}

function checkCoverage({ request, task }: RunContext, { pairings }: LiveComparison): void {
  const skipped = pairings.filter(({ isSkipped }) => isSkipped);
  if (skipped.length > 0 && !request.allowSkipped)
    throw dmErrors.tablesSkipped([skipped.map(({ id, reason }) => `${id} (${reason})`).join(", ")]);
  if (skipped.length < pairings.length) return;
  const error = dmErrors.nothingToCompare([`task ${task.subtasks[0].name}`]);
  const workaround = "The task filters the rows of all its tables. Please stop the writes, wait until it is synced, and switch by hand.";
  throw skipped.length === 0 ? error : error.with({ workaround });
}

const comparedCount = ({ pairings }: LiveComparison) => pairings.filter(({ table }) => table !== null).length;
