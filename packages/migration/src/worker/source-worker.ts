/**
 * All that a worker does for the source it is bound to: follows the expected stages of the source's subtasks in the metadata store and
 * moves each subtask towards its own, one command after the other; tries error-paused ones again.
 */

import { isCodedError, type Logger, TaskGroup, unlessAborted, type World } from "@skein/base";
import { type Comparison, decodeHexKey, follow, type KeyValue, type Metastore, metastoreErrors, textOf } from "@skein/metastore";
import type { SourceConfig } from "../config/source-config.ts";
import { sourceFromToml } from "../config/stored.ts";
import type { Origin, StartOptions, SubtaskConfig } from "../config/subtask-config.ts";
import { doesSync } from "../config/task-mode.ts";
import { dmErrors } from "../errors.ts";
import { instruct, type OperatorCommand } from "../sync/error-commands.ts";
import type { UnitStatus } from "../unit.ts";
import { SourceValidations } from "../validation/source-validations.ts";
import { type CliArgsValue, encode, keys, prefixes, type StageValue } from "../wire/keys.ts";
import { type Stage, type SubTaskStatusMessage, stageNumbers, stageOf } from "../wire/messages.ts";
import { decideResume, initialResumeState, type ResumeState } from "./core/auto-resume.ts";
import { StoredInstructions } from "./stored-instructions.ts";
import { createStreamIds, type StreamIds } from "./stream-ids.ts";
import { type Finish, type Reached, type RunConfig, Subtask } from "./subtask.ts";
import type { UnitContext, Units } from "./unit-context.ts";

export interface SourceWorkerOptions {
  readonly world: World;
  readonly store: Metastore;
  readonly source: SourceConfig;
  readonly worker: string;
  readonly units: Units;
  readonly relay?: UnitContext["relay"];
  /** A subtask's configuration from its stored text, with the source's own fields from `source`. */
  readonly readSubtask: (toml: string, source: SourceConfig) => SubtaskConfig;
  readonly startOptions: (args: CliArgsValue | null) => StartOptions;
  readonly log: Logger;
  /** It receives no more commands, and must be started again. */
  readonly onBroken: (error: unknown) => void;
  readonly onFailed?: (task: string, unit: string, isResumable: boolean) => void;
}

interface Entry {
  readonly subtask: Subtask;
  /** The revision at which its stage key was created. */
  readonly startId: number;
  readonly instructions: StoredInstructions;
  /** Commands that are not carried out yet end with this. */
  queue: Promise<void>;
  resume: ResumeState;
  /** Its stage key was deleted. It stays listed until it has stopped. */
  isDropped: boolean;
  /** The configuration of its last run. */
  known: RunConfig | null;
}

interface ReachedValue extends Reached {
  readonly start: number;
}

interface FinishValue {
  readonly start: number;
  readonly status: UnitStatus;
}

/** A metadata store that is silent for longer does not hold up a subtask that has run before. */
const knownConfigMs = 2000;
const savePauseMs = 3000;

export class SourceWorker implements AsyncDisposable {
  readonly validations: SourceValidations;
  readonly #options: SourceWorkerOptions;
  readonly #log: Logger;
  readonly #entries = new Map<string, Entry>();
  readonly #streamIds: StreamIds;
  readonly #group = new TaskGroup();
  #isStopping = false;

  constructor(options: SourceWorkerOptions) {
    this.#options = options;
    this.#streamIds = createStreamIds(options.world, (task, id) => this.#saveStreamId(task, id));
    this.#log = options.log.with({ component: "source worker", source: options.source.sourceId });
    this.#group.spawn((signal) => this.#followStages(signal));
    this.validations = new SourceValidations({ ...options, sourceId: this.sourceId, subtasks: () => this.subtasks });
    this.#group.spawn((signal) => this.validations.run(signal));
    this.#group.spawn((signal) => this.#checkPaused(signal));
    void this.#group.join().catch((error: unknown) => {
      if (!this.#isStopping) options.onBroken(error);
    });
  }

  get sourceId(): string {
    return this.#options.source.sourceId;
  }

  get subtasks(): readonly Subtask[] {
    return [...this.#entries].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, entry]) => entry.subtask);
  }

  subtask(name: string): Subtask | null {
    return this.#entries.get(name)?.subtask ?? null;
  }

  /** One entry per subtask, or only the named one. An unknown name yields an error entry. */
  status(name: string): readonly SubTaskStatusMessage[] {
    const statusOf = (subtask: Subtask) => {
      const validation = this.validations.find(subtask.name);
      return { ...subtask.status(validation?.findings()), validation: validation?.status() ?? null };
    };
    if (name === "") return this.subtasks.map(statusOf);
    const subtask = this.subtask(name);
    if (subtask !== null) return [statusOf(subtask)];
    return [
      {
        name,
        stage: "InvalidStage",
        unit: "InvalidUnit",
        result: null,
        unresolvedDDLLockID: "",
        msg: `no sub task with name ${name} has started`,
      },
    ];
  }

  /** Graceful: transactions end, checkpoints are flushed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#group[Symbol.asyncDispose]();
    await Promise.all(
      [...this.#entries.values()].map(async (entry) => {
        await entry.queue;
        await entry.subtask.stop();
      }),
    );
  }

  /** Ungraceful: this worker may have lost its source, so nothing more is written. */
  async kill(reason: unknown): Promise<void> {
    this.#isStopping = true;
    this.#group.abort(reason);
    await Promise.all([...this.#entries.values()].map((entry) => entry.subtask.kill(reason)));
    await this.#group[Symbol.asyncDispose]();
    await Promise.all([...this.#entries.values()].map((entry) => entry.queue));
    await Promise.all([...this.#entries.values()].map((entry) => entry.subtask.kill(reason)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill(new DOMException("the source worker was left", "AbortError"));
  }

  /** Acts like `resume-task`, after an operator has changed a failed subtask. */
  resume(name: string): void {
    this.#command(name, "Running");
  }

  /** For a subtask that was paused before this worker got it, and so has no unit to tell. Null for any other. */
  async instructPaused(name: string, command: OperatorCommand): Promise<string | null> {
    const entry = this.#entries.get(name);
    if (entry?.subtask.state.stage !== "Paused" || entry.subtask.config !== null) return null;
    const { config } = await this.#readConfig(entry);
    const stream = { world: this.#options.world, config, startId: entry.startId, instructions: entry.instructions };
    return doesSync(config) ? await instruct(stream, command, config.flavor === "" ? "mysql" : config.flavor) : null;
  }

  /** Restarts a subtask from its checkpoint, with the configuration that is now stored. One that was told to rest is left alone. */
  async reload(name: string): Promise<void> {
    await this.#entries.get(name)?.queue;
    const entry = this.#entries.get(name);
    if (entry === undefined || entry.isDropped || entry.subtask.state.result?.isCanceled === true) return;
    this.#drop(name);
    this.#command(name, "Running");
    await this.#entries.get(name)?.queue;
  }

  async #followStages(signal: AbortSignal): Promise<void> {
    const { world, store } = this.#options;
    for await (const step of follow(world, store, { prefix: keys.stagesOf(this.sourceId) }, { signal })) {
      if (step.kind === "content") {
        const present = new Set<string>();
        for (const item of step.items) {
          const task = taskOf(item.key);
          if (task === null) continue;
          present.add(task);
          this.#expect(task, item, true);
        }
        for (const task of this.#entries.keys()) if (!present.has(task)) this.#drop(task);
      } else
        for (const event of step.events) {
          const task = taskOf(event.kind === "put" ? event.item.key : event.key);
          if (task === null) continue;
          if (event.kind === "put") this.#expect(task, event.item, false);
          else this.#drop(task);
        }
    }
  }

  /** With `isListing`, the stage may have been seen before, so an unchanged one is not a command. */
  #expect(task: string, item: KeyValue, isListing: boolean): void {
    const text = textOf(item);
    let stage: Stage;
    try {
      stage = stageOf((JSON.parse(text) as StageValue).expect);
    } catch (error) {
      // An unreadable value of one task must not stop the others.
      this.#log.error("the expected stage cannot be read", { task, text, error });
      return;
    }
    // A listing does not show that the task was removed and started again meanwhile.
    const isSame = this.#entries.get(task)?.startId === item.createRevision;
    if (!isSame) this.#drop(task);
    const present = isSame ? this.subtask(task)?.state.stage : undefined;
    if (isListing && present !== undefined && (present === stage || (stage === "Running" && present !== "Paused"))) return;
    this.#command(task, stage, item.createRevision);
  }

  #command(task: string, stage: Stage, startId = this.#entries.get(task)?.startId ?? 0): void {
    if (this.#isStopping) return;
    const entry = this.#entry(task, startId);
    entry.queue = entry.queue.then(async () => {
      if (this.#isStopping) return;
      try {
        const { subtask } = entry;
        if (stage === "Running") {
          if (subtask.state.stage === "Running") return;
          // The store has just responded, and its configuration may have changed since the last run.
          entry.known = null;
          subtask.run();
        } else if (stage === "Paused") await subtask.pause();
        else if (stage === "Stopped") await subtask.stop();
      } catch (error) {
        // A command that does not fit the stage: `query-status` shows the stage, the caller of the command sees it too.
        this.#log.error("the expected stage does not fit", { task, stage, error });
      }
    });
  }

  #drop(task: string): void {
    const entry = this.#entries.get(task);
    if (entry === undefined) return;
    entry.isDropped = true;
    entry.queue = entry.queue.then(async () => {
      await entry.subtask.stop().catch((error: unknown) => this.#log.error("cannot stop the subtask", { task, error }));
      if (this.#entries.get(task) === entry) this.#entries.delete(task);
    });
  }

  #entry(task: string, startId: number): Entry {
    const known = this.#entries.get(task);
    if (known !== undefined && !known.isDropped) return known;
    const { world, store, worker, units, source, startOptions, log, onFailed } = this.#options;
    const instructions = new StoredInstructions(store, { source: source.sourceId, task, id: startId });
    const subtask = new Subtask({
      world,
      name: task,
      source: source.sourceId,
      startId,
      worker,
      units,
      log,
      loadConfig: () => this.#loadConfig(entry),
      loadFiles: this.#loadFiles(task),
      finish: this.#finish(task, startId),
      flagsUsed: async () => {
        if (entry.known !== null) entry.known = { ...entry.known, start: startOptions(null) };
        await store.delete({ key: keys.cliArgs(task, source.sourceId) });
      },
      onReached: (reached) => void this.#saveReached(task, { ...reached, start: startId }),
      streamIds: this.#streamIds,
      instructions,
      relay: this.#options.relay,
      subtasks: (signal) => unlessAborted(this.#readSubtasks(task), signal),
      ...(onFailed === undefined ? {} : { onFailed: (unit, canResume) => onFailed(task, unit, canResume) }),
    });
    const entry: Entry = {
      subtask,
      startId,
      instructions,
      // A task that was stopped and is started again waits until its old run has ended.
      queue: known?.queue ?? Promise.resolve(),
      isDropped: false,
      known: null,
      resume: initialResumeState(source.checker, world.clock.monotonicMs()),
    };
    this.#entries.set(task, entry);
    return entry;
  }

  /** Without a master, an automatically resumed subtask follows its last instructions. */
  async #loadConfig(entry: Entry): Promise<RunConfig> {
    const reading = this.#readConfig(entry).then((read) => {
      entry.known = read;
      return read;
    });
    const { known } = entry;
    if (known === null) return reading;
    const patience = new AbortController();
    const silence = this.#options.world.clock.sleep(knownConfigMs, patience.signal).then(
      () => known,
      () => known,
    );
    try {
      return await Promise.race([reading, silence]);
    } catch (error) {
      if (!metastoreErrors.unavailable.is(error)) throw error;
      return known;
    } finally {
      patience.abort();
      reading.catch(() => {}); // it is late, and nobody waits for it
    }
  }

  async #readConfig({ subtask: { name: task }, startId, instructions }: Entry): Promise<RunConfig> {
    const { store, source, readSubtask, startOptions } = this.#options;
    const [stored, item, args, origin, reached, told, streamIds] = await Promise.all([
      store.get(keys.source(source.sourceId)),
      store.get(keys.subtask(source.sourceId, task)),
      store.get(keys.cliArgs(task, source.sourceId)),
      store.get(keys.origin(source.sourceId, task)),
      store.get(keys.reached(source.sourceId, task)),
      store.get(instructions.key),
      store.range({ prefix: keys.streamIdsOf(source.sourceId) }),
    ]);
    if (item === null) throw dmErrors.subtaskMissing([task]);
    this.#streamIds.learn(streamIds.items);
    instructions.learn(told);
    // `operate-source update` changes the address while the source stays bound.
    const { from } = stored === null ? source : sourceFromToml(textOf(stored));
    const former = reached === null ? null : (JSON.parse(textOf(reached)) as ReachedValue);
    return {
      reached: former?.start === startId ? former : null,
      config: readSubtask(textOf(item), { ...source, from }),
      start: {
        ...startOptions(args === null ? null : (JSON.parse(textOf(args)) as CliArgsValue)),
        ...(origin === null ? {} : { origin: JSON.parse(textOf(origin)) as Origin }),
      },
    };
  }

  async #readSubtasks(task: string): Promise<SubtaskConfig[]> {
    const { store, readSubtask } = this.#options;
    const sources = (await store.range({ prefix: prefixes.source })).items.map((item) => sourceFromToml(textOf(item)));
    const items = await Promise.all(sources.map(({ sourceId }) => store.get(keys.subtask(sourceId, task))));
    return items.flatMap((item, at) => (item === null ? [] : [readSubtask(textOf(item), sources[at] as SourceConfig)]));
  }

  #saveStreamId(task: string, id: number): Promise<void> {
    // A task that is removed meanwhile must leave nothing behind.
    const exists = { key: keys.subtask(this.sourceId, task), target: "version", is: ">", value: 0 } as const;
    return this.#save(keys.streamId(this.sourceId, task), String(id), [exists]);
  }

  #saveReached(task: string, value: ReachedValue): Promise<void> {
    const isSameStart = { key: keys.stage(this.sourceId, task), target: "createRevision", is: "=", value: value.start } as const;
    return this.#save(keys.reached(this.sourceId, task), JSON.stringify(value), [isSameStart]);
  }

  #finish(task: string, start: number): Finish {
    const { store } = this.#options;
    const source = this.sourceId;
    const [key, stageKey] = [keys.finished(source, task), keys.stage(source, task)];
    return {
      read: async () => {
        const item = await store.get(key);
        const stored = item === null ? null : (JSON.parse(textOf(item)) as FinishValue);
        return stored?.start === start ? stored.status : null;
      },
      save: (last) => {
        // The list of tables has no limit, and a value in the store has.
        const status = last.kind === "Load" ? { ...last, load: { ...last.load, tables: [] } } : last;
        return this.#save(key, JSON.stringify({ start, status } satisfies FinishValue), [
          { key: stageKey, target: "createRevision", is: "=", value: start },
          { key: stageKey, target: "value", is: "!=", value: encode.stage({ expect: stageNumbers.Stopped, source, task }) },
        ]);
      },
    };
  }

  /** Now, or when the store is back; not at all unless `compare` holds. */
  #save(key: string, value: string, compare: readonly Comparison[]): Promise<void> {
    const { world, store } = this.#options;
    const saved = Promise.withResolvers<void>();
    this.#group.spawn(async (signal) => {
      for (;;) {
        try {
          await unlessAborted(store.txn({ compare, success: [{ op: "put", key, value }] }), signal);
          return saved.resolve();
        } catch (error) {
          if (!metastoreErrors.unavailable.is(error) && !metastoreErrors.outcomeUnknown.is(error)) throw error;
          await world.clock.sleep(savePauseMs, signal);
        }
      }
    });
    return saved.promise;
  }

  #loadFiles(task: string) {
    const { store, source, worker } = this.#options;
    const key = keys.loadTask(task, source.sourceId);
    return {
      take: async () => {
        const item = await store.get(key);
        const holder = item === null ? null : (JSON.parse(textOf(item)) as string);
        if (holder !== null && holder !== worker) throw dmErrors.loadOtherWorker([holder, worker]);
        if (holder === null) await store.put(key, encode.loadTask(worker));
      },
      leave: async () => {
        await store.delete({ key });
      },
    };
  }

  async #checkPaused(signal: AbortSignal): Promise<void> {
    const { world, source } = this.#options;
    for (;;) {
      await world.clock.sleep(source.checker.checkIntervalMs, signal);
      for (const [task, entry] of this.#entries) {
        const next = decideResume(source.checker, entry.resume, entry.subtask.state, world.clock.monotonicMs(), world.random.float());
        entry.resume = next.state;
        if (next.decision === "noSense") this.#log.warn("task can't auto resume", { task, error: entry.subtask.state.result?.errors[0] });
        if (next.decision === "backoff") this.#log.info("backoff skip auto resume task", { task, waitMs: Math.round(next.state.waitMs) });
        if (next.decision === "resume") {
          this.#log.info("dispatch auto resume task", { task });
          // Through the queue, and only if nobody paused it meanwhile.
          entry.queue = entry.queue.then(() => {
            const { stage, result } = entry.subtask.state;
            if (this.#isStopping || stage !== "Paused" || result?.isCanceled !== false) return;
            try {
              entry.subtask.run();
            } catch (error) {
              if (!isCodedError(error)) throw error;
            }
          });
        }
      }
    }
  }
}

function taskOf(key: string): string | null {
  return decodeHexKey(prefixes.stage, key)?.[1] ?? null;
}
