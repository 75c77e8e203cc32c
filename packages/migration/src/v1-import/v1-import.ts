/**
 * `v1-sources-path`: the leader takes over the sources, subtasks and checkpoints of DM 1.0.
 *
 * Each source file and each subtask is marked in the metastore once it is settled. So one unreachable server delays only its own
 * tasks, a restart resumes the import, and what an operator has removed since does not come back.
 */
import { join } from "node:path";
import { Backoff, causeText, decodeText, isCodedError, parseToml } from "@skein/base";
import { hexKey } from "@skein/metastore";
import type { SourceConfig } from "../config/source-config.ts";
import { sourceToToml, subtaskToToml } from "../config/stored.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import type { Leader } from "../master/leader.ts";
import type { ServiceContext } from "../master/service-context.ts";
import { probeSource } from "../master/source-setup.ts";
import { prefixes } from "../wire/keys.ts";
import { adoptCheckpoint } from "./adopt-checkpoint.ts";
import { convertSource, convertSubtask, type V1Settings, withPassword } from "./convert.ts";
import type { V1Subtask } from "./worker-meta.ts";

type Context = Pick<ServiceContext, "world" | "store" | "workers" | "cipher" | "secretKey">;

const sourceBytesMax = 1024 * 1024;

export class V1Import {
  readonly #context: Context;
  readonly #folder: string;
  /** Keyed by subject. */
  readonly #problems = new Map<string, string>();

  constructor(context: Context, folder: string) {
    this.#context = context;
    this.#folder = folder;
  }

  /** Delayed and skipped items, for `query-status`. */
  get notice(): string {
    return this.#problems.size === 0 ? "" : dmErrors.v1Sources([[...this.#problems.values()].join("; ")]).message;
  }

  /** Retries until everything is settled or the lead is lost. */
  async run(leader: Leader, signal: AbortSignal): Promise<void> {
    const { world } = this.#context;
    const backoff = new Backoff({ minMs: 250, maxMs: 10_000 }, () => world.random.float());
    while (!(await this.#once([this.#folder], signal, () => this.#importFolder(leader, signal))))
      await world.clock.sleep(backoff.next(), signal);
    world.log.info("the import from DM 1.0 is complete");
  }

  /** Runs `work` unless it is marked as settled. Returns whether it is settled now. */
  async #once(subject: readonly string[], signal: AbortSignal, work: () => Promise<boolean>): Promise<boolean> {
    const { store } = this.#context;
    const key = hexKey(prefixes.v1Import, ...subject);
    try {
      const wasSettled = (await store.get(key)) !== null;
      const isSettled = wasSettled || (await work());
      if (isSettled && !wasSettled) await store.put(key, "");
      this.#problems.delete(key);
      return isSettled;
    } catch (error) {
      signal.throwIfAborted();
      this.#report(key, `${subject.join(", task ")} will be retried: ${reasonOf(error)}`);
      return false;
    }
  }

  #report(key: string, problem: string): void {
    if (this.#problems.get(key) !== problem) this.#context.world.log.warn("import from DM 1.0", { problem });
    this.#problems.set(key, problem);
  }

  async #importFolder(leader: Leader, signal: AbortSignal): Promise<boolean> {
    const { disk } = this.#context.world;
    // TiDB DM deletes the folder after its own import, but the flag stays in the run script.
    if (leader.state.sources.size > 0 && (await disk.stat(this.#folder)) === null) return true;
    const files = (await disk.list(this.#folder)).filter((name) => /\.ya?ml$/i.test(name));
    if (files.length === 0) throw new Error("it holds no .yml or .yaml file");
    const settled: boolean[] = [];
    for (const file of files) settled.push(await this.#once([file], signal, () => this.#importSource(leader, file, files.length, signal)));
    return settled.every(Boolean);
  }

  async #importSource(leader: Leader, file: string, sourceCount: number, signal: AbortSignal): Promise<boolean> {
    const { world } = this.#context;
    const path = join(this.#folder, file);
    const written = convertSource(decodeText(await world.disk.readFile(path, { limitBytes: sourceBytesMax }), path), path);
    const subtasks = await this.#askWorkers(leader, file, sourceCount, signal);
    const source = await probeSource(world, written, (password) => password, signal);
    const { sourceId } = source;
    if (!leader.state.sources.has(sourceId))
      await leader.apply({
        kind: "addSource",
        source: sourceId,
        toml: sourceToToml({ ...source, from: this.#sealed(source.from) }),
        worker: "",
      });
    const settled: boolean[] = [];
    for (const subtask of subtasks) {
      const settings = parseToml(new TextDecoder().decode(subtask.task), `task ${subtask.name}`);
      if (settings["source-id"] !== sourceId) continue;
      const work = async () => {
        const refusal = await this.#importSubtask(leader, source, subtask, settings, signal);
        const subject = `task ${subtask.name} of source ${sourceId}`;
        if (refusal !== undefined) this.#report(subject, `${subject} was not imported: ${refusal}`);
        return true;
      };
      settled.push(await this.#once([file, subtask.name], signal, work));
    }
    return settled.every(Boolean);
  }

  /** A file named `host:port.yml` belongs to that worker. Otherwise all must answer; DM 1.0 has one for each source. */
  async #askWorkers(leader: Leader, file: string, sourceCount: number, signal: AbortSignal): Promise<V1Subtask[]> {
    const owner = /^(.+:\d+)\.\w+$/.exec(file)?.[1];
    const asked = [...leader.state.workers.values()].filter(({ addr, isOnline }) => isOnline && addr === (owner ?? addr));
    const answers = await Promise.all(
      asked.map(({ addr }) => this.#context.workers.call(addr, "OperateV1Meta", { op: "GetV1Meta" }, signal)),
    );
    const failures = answers.filter(({ result }) => result !== true).map(({ msg }) => String(msg));
    if (answers.length - failures.length < (owner === undefined ? sourceCount : 1))
      throw new Error([`waiting for ${owner === undefined ? "a worker for each source file" : `worker ${owner}`}`, ...failures].join(": "));
    return answers.flatMap(({ meta }) => Object.values((meta ?? {}) as Record<string, V1Subtask>));
  }

  /** Returns why the subtask can never be imported; throws what is worth a retry. */
  async #importSubtask(leader: Leader, source: SourceConfig, { name, stage }: V1Subtask, settings: V1Settings, signal: AbortSignal) {
    const { world } = this.#context;
    if (stage === "Stopped" || stage === "Finished" || leader.state.subtasks.get(source.sourceId)?.has(name)) return undefined;
    let subtask: SubtaskConfig;
    try {
      subtask = convertSubtask(settings, source);
    } catch (error) {
      return reasonOf(error);
    }
    if (!(await adoptCheckpoint(world, subtask, Number(settings["server-id"]), signal))) {
      if (subtask.mode !== "incremental") return "it has not reached replication; empty its target tables and run start-task --remove-meta";
      if (!subtask.meta?.binlogName) return "it has neither a checkpoint nor a start position";
    }
    const toml = subtaskToToml({ ...subtask, from: this.#sealed(subtask.from), to: this.#sealed(subtask.to) });
    const subtasks = [{ source: source.sourceId, task: name, toml }];
    await leader.apply({ kind: "addSubtasks", subtasks, stage: stage === "Running" ? "Running" : "Paused", cliArgs: null });
    world.log.info("imported a subtask of DM 1.0", { task: name, source: source.sourceId, stage });
    return undefined;
  }

  #sealed<T extends Pick<SubtaskConfig["to"], "password">>(server: T): T {
    const { cipher, secretKey } = this.#context;
    return secretKey === null ? server : withPassword(server, (password) => cipher.encrypt(password));
  }
}

function reasonOf(error: unknown): string {
  return isCodedError(error) ? [error.detail, error.rawCause].filter(Boolean).join(": ") : causeText(error);
}
