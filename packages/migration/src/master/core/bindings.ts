/** The rules that pair sources with workers. */

import type { Operation } from "@skein/metastore";
import { type CliArgsValue, encode, keys } from "../../wire/keys.ts";
import { type Stage, stageNumbers } from "../../wire/messages.ts";
import { type Draft, draftOf, type SchedulerState, setNested, workerOf, workerStage } from "./scheduler-state.ts";

export interface SchedulerNote {
  readonly kind: "bound" | "unbound";
  readonly source: string;
  readonly worker: string;
  readonly reason: string;
}

export interface Decision {
  readonly state: SchedulerState;
  readonly operations: readonly Operation[];
  readonly notes: readonly SchedulerNote[];
}

/** Collects the changes of one step and applies the assignment rules. */
export class Work {
  readonly draft: Draft;
  readonly operations: Operation[] = [];
  readonly notes: SchedulerNote[] = [];

  constructor(state: SchedulerState) {
    this.draft = draftOf(state);
  }

  decision(): Decision {
    return { state: this.draft, operations: lastPerKey(this.operations), notes: this.notes };
  }

  putStage(source: string, task: string, stage: Stage, cliArgs: CliArgsValue | null = null): void {
    // Before the stage, so that anyone who sees the stage finds them.
    if (cliArgs !== null) this.operations.push({ op: "put", key: keys.cliArgs(task, source), value: encode.cliArgs(cliArgs) });
    setNested(this.draft.stages, source, task, stage);
    this.operations.push({
      op: "put",
      key: keys.stage(source, task),
      value: encode.stage({ expect: stageNumbers[stage], source, task }),
    });
  }

  bind(worker: string, source: string, reason: string): void {
    this.draft.bounds.set(worker, source);
    this.draft.lastBounds.set(worker, source);
    const value = encode.bound({ source, worker });
    this.operations.push({ op: "put", key: keys.bound(worker), value }, { op: "put", key: keys.lastBound(worker), value });
    this.notes.push({ kind: "bound", source, worker, reason });
  }

  unbind(worker: string, reason: string): void {
    const source = this.draft.bounds.get(worker);
    this.draft.bounds.delete(worker);
    this.operations.push({ op: "delete", select: { key: keys.bound(worker) } });
    if (source !== undefined) this.notes.push({ kind: "unbound", source, worker, reason });
  }

  /** Takes a source from whichever worker has it. */
  release(source: string, reason: string): void {
    const worker = this.draft.extraBounds.get(source) ?? workerOf(this.draft, source);
    if (worker === null) return;
    if (!this.draft.extraBounds.delete(source)) return this.unbind(worker, reason);
    this.operations.push({ op: "delete", select: { key: keys.extraBound(worker, source) } });
    this.notes.push({ kind: "unbound", source, worker, reason });
  }

  /** A worker for an unbound source: the holder of its dump files, a relay worker, the one that had it last, or any that is free. */
  bindSource(source: string): void {
    const holders = new Set(this.draft.loadTasks.get(source)?.values() ?? []);
    for (const holder of [...holders].toSorted()) {
      if (this.#isIdleFor(holder, source)) return this.bind(holder, source, "it holds the dump files");
      if (workerStage(this.draft, holder) === "bound" && this.draft.bounds.has(holder) && !this.draft.relays.has(holder)) {
        const other = this.draft.bounds.get(holder) as string;
        if (other === source || this.holdsFilesOf(holder, other)) continue;
        this.unbind(holder, "its worker holds another source's dump files");
        this.bind(holder, source, "it holds the dump files");
        return this.bindSource(other);
      }
    }
    const idle = this.idleWorkers(source);
    const relaying = idle.filter((worker) => this.draft.relays.has(worker));
    const free = relaying.length > 0 ? relaying : idle;
    const last = free.find((worker) => this.draft.lastBounds.get(worker) === source);
    if (last !== undefined) return this.bind(last, source, "it had the source last");
    if (free[0] !== undefined) this.bind(free[0], source, "it was free");
  }

  /** A source for a free worker: one whose dump files it holds, the one it had last, or the one that has waited longest. */
  bindSomethingTo(worker: string): void {
    for (const source of [...this.draft.loadTasks.keys()].toSorted()) {
      if (!this.holdsFilesOf(worker, source) || !this.draft.sources.has(source) || !this.#isIdleFor(worker, source)) continue;
      const present = workerOf(this.draft, source);
      if (present !== null && this.holdsFilesOf(present, source)) continue;
      this.release(source, "another worker holds its dump files");
      this.bind(worker, source, "it holds the dump files");
      if (present !== null) this.bindSomethingTo(present);
      return;
    }
    const unbound = this.unboundSources().filter((source) => this.#isIdleFor(worker, source));
    const last = this.draft.lastBounds.get(worker);
    if (last !== undefined && unbound.includes(last)) return this.bind(worker, last, "it had the source last");
    if (unbound[0] !== undefined) this.bind(worker, unbound[0], "the source was unbound");
  }

  fill(): void {
    for (const source of this.unboundSources()) this.bindSource(source);
  }

  holdsFilesOf(worker: string, source: string): boolean {
    return [...(this.draft.loadTasks.get(source)?.values() ?? [])].includes(worker);
  }

  idleWorkers(source: string): string[] {
    return [...this.draft.workers.keys()].filter((worker) => this.#isIdleFor(worker, source)).toSorted();
  }

  /** The longest waiting first. */
  unboundSources(): string[] {
    const { bounds, extraBounds, sources, waiting } = this.draft;
    const bound = new Set([...bounds.values(), ...extraBounds.keys()]);
    return [...new Set([...waiting, ...[...sources.keys()].toSorted()])].filter((source) => sources.has(source) && !bound.has(source));
  }

  #isIdleFor(worker: string, source: string): boolean {
    if (this.draft.bounds.has(worker)) return false;
    const stage = workerStage(this.draft, worker);
    return stage === "free" || (stage === "relay" && this.draft.relays.get(worker) === source);
  }
}

/** A transaction may write a key only once: the last write wins, at the position of the first. */
function lastPerKey(operations: readonly Operation[]): readonly Operation[] {
  const byKey = new Map<string, Operation>();
  for (const operation of operations) byKey.set(keyOf(operation), operation);
  return [...byKey.values()];
}

function keyOf(operation: Operation): string {
  if (operation.op === "put") return operation.key;
  return "key" in operation.select ? operation.select.key : JSON.stringify(operation.select);
}
