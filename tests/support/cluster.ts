/** A migration cluster of real processes on loopback: dm-masters, dm-workers and dmctl, as an operator starts them. */

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { json as readJson } from "node:stream/consumers";
import { freePort, nodeWorld, terminalOf, type World } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { runDmctl } from "../../packages/migration/src/control/dmctl.ts";
import { createProcessCluster, type Process, type ProcessCluster } from "../../packages/migration/src/testing/processes.ts";
import type { QueryStatusMessage } from "../../packages/migration/src/wire/messages.ts";

export interface Endpoint {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
}

export class MigrationCluster implements AsyncDisposable {
  readonly world: World;
  readonly folder: string;
  readonly masters: Process[] = [];
  readonly workers: Process[] = [];
  readonly #processes: ProcessCluster;

  private constructor(world: World, processes: ProcessCluster, folder: string) {
    this.world = world;
    this.#processes = processes;
    this.folder = folder;
  }

  static async start(options: { readonly workers: number; readonly workerFlags?: readonly string[] }): Promise<MigrationCluster> {
    const world = nodeWorld();
    const processes = createProcessCluster(world);
    const cluster = new MigrationCluster(world, processes, await processes.makeFolder());
    const [name, port] = ["master-1", await freePort(world)];
    const flags = ["--master-addr", `127.0.0.1:${port}`, "--data-dir", join(cluster.folder, name), "--openapi"];
    cluster.masters.push(await processes.start("dm-master", name, port, flags));
    for (let i = 0; i < options.workers; i++) await cluster.addWorker(`worker-${i + 1}`, options.workerFlags);
    return cluster;
  }

  async addWorker(name: string, flags: readonly string[] = []): Promise<Process> {
    const port = await freePort(this.world);
    const joining = ["--worker-addr", `127.0.0.1:${port}`, "--join", this.#masterAddresses];
    const worker = await this.#processes.start("dm-worker", name, port, [...joining, ...flags]);
    this.workers.push(worker);
    return worker;
  }

  get #masterAddresses(): string {
    return this.masters.map(({ address }) => address).join(",");
  }

  /** Runs dmctl; gives its standard output parsed when it is JSON. */
  async dmctl(
    ...args: readonly string[]
  ): Promise<{ readonly code: number | null; readonly stdout: string; readonly stderr: string; readonly json: DmctlAnswer }> {
    const { code, stdout, stderr } = await this.world.processes.run(
      join(checkoutFolder, "bin", "dmctl"),
      ["--master-addr", this.#masterAddresses, ...args],
      {
        cwd: this.folder,
      },
    );
    let json: DmctlAnswer = {};
    try {
      json = JSON.parse(stdout) as DmctlAnswer;
    } catch {
      // not every command answers in JSON; the caller looks at stdout then
    }
    return { code, stdout, stderr, json };
  }

  /** Runs dmctl in this process. Starting one for every poll would keep a core busy. */
  async #poll(...args: readonly string[]): Promise<DmctlAnswer> {
    const output = new PassThrough();
    const io = terminalOf({ stdin: Readable.from([]), stdout: output, stderr: new PassThrough(), env: {} });
    const argv = ["--master-addr", this.#masterAddresses, ...args];
    await runDmctl(this.world, { argv, io, versionText: "", signal: new AbortController().signal });
    return (await readJson(output.end()).catch(() => ({}))) as DmctlAnswer;
  }

  /** Polls until `met` gives a value. A timeout reports the status too. */
  async eventually<T>(what: string, met: () => Promise<T | undefined | false>, timeoutMs = 60_000): Promise<T> {
    try {
      return await this.#processes.until(what, met, timeoutMs, 150);
    } catch (error) {
      const status = await this.dmctl("query-status", "--more").catch(() => undefined);
      throw new Error(`${(error as Error).message}\n${status?.stdout ?? ""}`, { cause: error });
    }
  }

  async ready(): Promise<void> {
    await this.eventually("all workers are free", async () => {
      const json = await this.#poll("list-member", "--worker");
      const workers = json.members?.flatMap((member) => member.worker?.workers ?? []) ?? [];
      return workers.filter(({ stage }) => stage === "free" || stage === "bound").length >= this.workers.length;
    });
  }

  async createSource(sourceId: string, source: Endpoint, extra = ""): Promise<void> {
    const file = await this.writeFile(
      `${sourceId}.yaml`,
      `source-id: "${sourceId}"\n${extra}from: {host: "${source.host}", port: ${source.port}, user: "${source.user}", password: "${source.password}"}\n`,
    );
    const { stdout, stderr, json } = await this.dmctl("operate-source", "create", file);
    if (json.result !== true || json.sources?.some(({ result }) => !result)) throw new Error(`operate-source create: ${stdout}${stderr}`);
  }

  async startTask(text: string): Promise<void> {
    const name = /^name:\s*"?([\w-]+)/m.exec(text)?.[1] ?? "task";
    const { stdout, stderr, json } = await this.dmctl("start-task", await this.writeFile(`${name}.yaml`, text));
    if (json.result !== true || json.sources?.some(({ result }) => !result)) throw new Error(`start-task: ${stdout}${stderr}`);
  }

  /** The one subtask of a task with one source. */
  async subtask(task: string): Promise<SubtaskAnswer | undefined> {
    const json = await this.#poll("query-status", task);
    return json.sources?.[0]?.subTaskStatus?.[0];
  }

  async sourceStatus(source: string) {
    return (await this.#poll("query-status", "-s", source)).sources?.[0]?.sourceStatus;
  }

  async writeFile(name: string, text: string): Promise<string> {
    const path = join(this.folder, name);
    await writeFile(path, text, { mode: 0o600 });
    return path;
  }

  logs(lineCount?: number): Promise<string> {
    return this.#processes.logs(lineCount);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#processes.end();
  }
}

export interface DmctlAnswer {
  readonly result?: boolean;
  readonly msg?: string;
  readonly sources?: readonly {
    readonly result: boolean;
    readonly msg: string;
    readonly source?: string;
    readonly worker?: string;
    readonly sourceStatus?: QueryStatusMessage["sourceStatus"];
    readonly subTaskStatus?: readonly SubtaskAnswer[];
  }[];
  readonly members?: readonly {
    readonly worker?: { readonly workers: readonly { readonly name: string; readonly stage: string; readonly source: string }[] };
  }[];
}

export interface SubtaskAnswer {
  readonly name: string;
  readonly stage: string;
  readonly unit: string;
  readonly result: {
    readonly isCanceled: boolean;
    readonly errors: readonly {
      readonly ErrCode: number;
      readonly Message: string;
      readonly RawCause: string;
      readonly Workaround: string;
    }[];
  } | null;
  readonly load?: Record<string, string | number | boolean>;
  readonly sync?: Record<string, string | number | boolean> & { readonly synced: boolean; readonly syncerBinlog: string };
}
