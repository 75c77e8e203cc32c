/** The validators of a source's subtasks on a worker. */
import { TaskGroup, type World } from "@skein/base";
import { decodeHexKey, follow, type KeyValue, type Metastore } from "@skein/metastore";
import { dmErrors } from "../errors.ts";
import { keys, prefixes } from "../wire/keys.ts";
import type { Subtask } from "../worker/subtask.ts";
import { validatorStage } from "./stage.ts";
import { SubtaskValidation } from "./subtask-validation.ts";

export interface ValidationsOptions {
  readonly world: World;
  readonly store: Metastore;
  readonly worker: string;
  readonly sourceId: string;
  readonly subtasks: () => readonly Subtask[];
}

const pollMs = 200;

export class SourceValidations {
  readonly #options: ValidationsOptions;
  readonly #byTask = new Map<string, SubtaskValidation>();
  /** By key; null until the store has answered. */
  #stages: Map<string, KeyValue> | null = null;

  constructor(options: ValidationsOptions) {
    this.#options = options;
  }

  get all(): SubtaskValidation[] {
    return [...this.#byTask.values()];
  }

  find(task: string): SubtaskValidation | undefined {
    return this.#byTask.get(task);
  }

  /** Throws 43006 if it was never enabled. */
  get(task: string): SubtaskValidation {
    const validation = this.find(task);
    if (validation === undefined) throw dmErrors.validatorMissingForTask([task, this.#options.sourceId]);
    return validation;
  }

  /** Until `signal` aborts, which ends all validators. */
  async run(signal: AbortSignal): Promise<void> {
    await using group = new TaskGroup(signal);
    group.spawn((inner) => this.#followStages(inner));
    group.spawn(async (inner) => {
      for (;;) {
        if (this.#stages !== null) await this.#reconcile(this.#stages);
        await this.#options.world.clock.sleep(pollMs, inner);
      }
    });
    try {
      await group.join();
    } finally {
      for (const validation of this.#byTask.values()) await validation[Symbol.asyncDispose]();
    }
  }

  async #followStages(signal: AbortSignal): Promise<void> {
    const { world, store, sourceId } = this.#options;
    for await (const step of follow(world, store, { prefix: keys.validatorStagesOf(sourceId) }, { signal })) {
      if (step.kind === "content") this.#stages = new Map(step.items.map((item) => [item.key, item]));
      else
        for (const event of step.events) {
          if (event.kind === "put") this.#stages?.set(event.item.key, event.item);
          else this.#stages?.delete(event.key);
        }
    }
  }

  async #reconcile(stages: ReadonlyMap<string, KeyValue>): Promise<void> {
    const { world, worker, sourceId, subtasks } = this.#options;
    const enabled = subtasks().flatMap((subtask) => {
      const { config } = subtask;
      const item = stages.get(keys.validatorStage(sourceId, subtask.name)) ?? null;
      const stage = config === null ? null : validatorStage(item, config);
      return config === null || stage === null ? [] : [{ subtask, config, stage, revision: item?.modRevision ?? 0 }];
    });
    for (const [task, validation] of this.#byTask) {
      if (enabled.some(({ subtask }) => subtask === validation.subtask)) continue;
      this.#byTask.delete(task);
      await validation[Symbol.asyncDispose]();
    }
    const host = { world, worker, hasOtherSources: (task: string) => this.#hasOtherSources(task) };
    for (const { subtask, config, stage, revision } of enabled) {
      const validation = this.find(subtask.name) ?? new SubtaskValidation(host, subtask, config);
      this.#byTask.set(subtask.name, validation);
      await validation.follow(stage, revision, config);
    }
  }

  async #hasOtherSources(task: string): Promise<boolean> {
    const { items } = await this.#options.store.range({ prefix: prefixes.stage });
    return items.filter(({ key }) => decodeHexKey(prefixes.stage, key)?.[1] === task).length > 1;
  }
}
