/** Sources that have no worker to themselves: they share one up to `max-sources-per-worker`, or wait in line. */
import { encode, keys, prefixes } from "../../wire/keys.ts";
import type { Work } from "./bindings.ts";
import { sourcesOfWorker, workerStage } from "./scheduler-state.ts";

/** Runs after every step. */
export function settle(work: Work): void {
  const { draft } = work;
  for (const [source, worker] of draft.extraBounds) {
    if (workerStage(draft, worker) === "offline" || !draft.sources.has(source)) work.release(source, "its worker or the source is gone");
    else if (!draft.bounds.has(worker)) move(work, source, worker);
  }
  for (const source of work.unboundSources()) if (work.idleWorkers(source).length > 0) work.bindSource(source);
  for (const [source, worker] of draft.extraBounds) {
    const [idle] = work.idleWorkers(source);
    if (idle !== undefined && !work.holdsFilesOf(worker, source)) move(work, source, idle);
  }
  if (draft.sourcesPerWorkerMax > 1) for (const source of work.unboundSources()) share(work, source);
  const waiting = work.unboundSources();
  const value = JSON.stringify(waiting);
  if (value !== JSON.stringify(draft.waiting)) work.operations.push({ op: "put", key: prefixes.waitingSources, value });
  draft.waiting = waiting;
}

function move(work: Work, source: string, worker: string): void {
  work.release(source, "a worker became free");
  work.bind(worker, source, "it was free");
}

/** Picks the holder of the source's dump files, or else the worker with the fewest sources. */
function share(work: Work, source: string): void {
  const { draft } = work;
  const [best] = [...draft.bounds.keys()]
    .toSorted()
    .map((worker) => ({ worker, count: sourcesOfWorker(draft, worker).length, hasFiles: work.holdsFilesOf(worker, source) }))
    .filter(({ worker, count }) => count < draft.sourcesPerWorkerMax && !draft.relays.has(worker))
    .toSorted((a, b) => Number(b.hasFiles) - Number(a.hasFiles) || a.count - b.count);
  if (best === undefined) return;
  const { worker } = best;
  draft.extraBounds.set(source, worker);
  work.operations.push({ op: "put", key: keys.extraBound(worker, source), value: encode.bound({ source, worker }) });
  work.notes.push({ kind: "bound", source, worker, reason: "no worker was free" });
}
