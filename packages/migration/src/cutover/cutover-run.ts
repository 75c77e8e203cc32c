/** One operation of a cutover, which runs on the leader for as long as a client keeps asking about it. */

import { type Timer, unlessAborted } from "@skein/base";
import { serversOf } from "../compare/task-comparison.ts";
import { backSuffix } from "../config/way-back-names.ts";
import { asCodedError, dmErrors } from "../errors.ts";
import { checkedAccept } from "../findings.ts";
import { sourcesOfTask } from "../master/core/scheduler.ts";
import { runningTask } from "../master/running-task.ts";
import { type CutoverProgress, noProgress } from "./core/messages.ts";
import { finish } from "./finish.ts";
import { describeRecord, openRecord, type RecordStore } from "./record.ts";
import type { RunContext } from "./run-context.ts";
import { dryRun, switchOver } from "./switch-over.ts";
import { abort } from "./undo.ts";

export const operations = { "dry-run": dryRun, switch: switchOver, finish, abort } as const;

type RunStart = Pick<RunContext, "master" | "questions" | "leader" | "request">;

const unattendedMsMax = 30_000;
const answerMsMax = 1000;
const linesMax = 1000;

export class CutoverRun {
  readonly id: string;
  readonly replacedId: string | undefined;
  readonly #start: RunStart;
  readonly #progress: CutoverProgress;
  readonly #stop = new AbortController();
  readonly #ended: Promise<void>;
  #rows = () => 0;
  #asked = Promise.withResolvers<void>();
  #changed = Promise.withResolvers<void>();
  #watchdog: Timer | null = null;

  /** Begins once `replaced` has ended. */
  constructor(start: RunStart, operation: keyof typeof operations, replaced: CutoverRun | undefined) {
    this.id = start.request.run;
    this.replacedId = replaced?.id;
    this.#start = start;
    this.#progress = { ...noProgress(start.request.back), phase: "checking", running: true };
    this.#ended = this.#work(operation, replaced);
  }

  get progress(): CutoverProgress {
    return { ...this.#progress, rowsCompared: this.#rows() };
  }

  /** Answers when there is news, or after a second. */
  async poll(): Promise<CutoverProgress> {
    const { clock } = this.#start.master.world;
    if (!this.#progress.running) return this.progress;
    this.#asked.resolve();
    this.#watchdog?.cancel();
    this.#watchdog = clock.timer(unattendedMsMax, () => this.#cancel("lost the client that was running its cutover"));
    const changed = this.#changed;
    const timer = clock.timer(answerMsMax, changed.resolve);
    await changed.promise;
    timer.cancel();
    this.#changed = Promise.withResolvers();
    return this.progress;
  }

  #cancel(why: string): void {
    this.#stop.abort(dmErrors.cutoverState([this.#start.request.task, why]));
  }

  async #work(operation: keyof typeof operations, replaced: CutoverRun | undefined): Promise<void> {
    const { master, request } = this.#start;
    const { signal } = this.#stop;
    const progress = this.#progress;
    let record: RecordStore | undefined;
    try {
      if (replaced !== undefined) {
        replaced.#cancel("is being cut over by another command");
        await replaced.#ended;
      }
      record = await openRecord(master.store, request.task);
      await this.#operate(operation, record, signal);
    } catch (error) {
      progress.verdict = dmErrors.rowsDiffer.is(error) || dmErrors.lateWrites.is(error) ? "different" : "failed";
      progress.error = asCodedError(signal.aborted ? signal.reason : error).message;
    }
    const rows = this.#rows();
    this.#rows = () => rows; // releases the comparison
    progress.phase = record?.value?.phase ?? "none";
    progress.running = false;
    this.#watchdog?.cancel();
    this.#changed.resolve();
  }

  async #operate(operation: keyof typeof operations, record: RecordStore, signal: AbortSignal): Promise<void> {
    const { master, questions, leader, request } = this.#start;
    const progress = this.#progress;
    checkedAccept(request.accept);
    const found = record.value;
    const back = operation === "abort" ? (found?.back ?? false) : request.back;
    if (found === null ? back : found.phase !== "done" && found.back !== back)
      throw dmErrors.cutoverState([request.task, describeRecord(found)]);
    const name = back ? request.task + backSuffix : request.task;
    if (back && sourcesOfTask(leader.state, name).length === 0) throw dmErrors.cutoverState([request.task, "has no way back"]);
    const task = runningTask(master, questions, leader, name);
    progress.host = task.subtasks[0].to.host;
    progress.port = task.subtasks[0].to.port;
    await using servers = serversOf(task);
    const say = (line: string) => {
      if (progress.lines.length < linesMax) progress.lines.push(line);
      this.#changed.resolve();
    };
    const note = (text: string) => say(`Warning ${dmErrors.note.code} (note): ${text}`);
    const count = (rows: () => number) => {
      this.#rows = rows;
    };
    const attended = () => {
      this.#asked = Promise.withResolvers();
      this.#changed.resolve();
      return unlessAborted(this.#asked.promise, signal);
    };
    await operations[operation]({ ...this.#start, record, task, servers, progress, say, note, count, attended }, signal);
  }
}
