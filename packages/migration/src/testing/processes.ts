/** Masters and workers as real processes on the loopback, for tests of what happens when they are killed, frozen, late, or many. */
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type Child, freePort, type World } from "@skein/base";
import { createRpcClient, type Message } from "@skein/rpc";
import { masterWire } from "../wire/wire.ts";

const ownBin = resolve(import.meta.dirname, "../../../../bin");

export interface Process {
  readonly name: string;
  readonly address: string;
  readonly logFile: string;
  child: Child;
  /** Waits for its end, unless the signal only freezes or thaws it. */
  kill(signal: Parameters<Child["kill"]>[0]): Promise<void>;
  /** Starts it again on the same folder and port. */
  restart(): void;
}

export function startProcess(facts: Pick<Process, "name" | "address" | "logFile">, spawn: () => Child): Process {
  const started: Process = {
    ...facts,
    child: spawn(),
    kill: async (signal) => {
      started.child.kill(signal);
      if (signal !== "SIGSTOP" && signal !== "SIGCONT") await started.child.exited;
    },
    restart: () => {
      started.child = spawn();
    },
  };
  return started;
}

export type ProcessCluster = ReturnType<typeof createProcessCluster>;

/** `end` kills all that was started and removes its files. */
export function createProcessCluster(world: World) {
  let folder = "";
  let processes: Process[] = [];

  /** Creates the folder for processes started from now on. */
  async function makeFolder(): Promise<string> {
    folder = await mkdtemp(join(tmpdir(), "skein-cluster-"));
    return folder;
  }

  async function start(
    program: "dm-master" | "dm-worker",
    name: string,
    port: number,
    flags: readonly string[],
    bin = ownBin,
  ): Promise<Process> {
    const logFile = join(folder, `${name}.log`);
    const spawn = () =>
      world.processes.spawn(join(bin, program), ["-name", name, "-log-file", logFile, ...flags], {
        cwd: folder,
        outputFile: `${logFile}.out`,
      });
    const each = startProcess({ name, address: `127.0.0.1:${port}`, logFile }, spawn);
    processes.push(each);
    return each;
  }

  /** Returns once each of them answers: one may open its port long after the others have formed a majority. */
  async function startMasters(count: number, more: readonly string[] = []): Promise<Process[]> {
    await makeFolder();
    const ports = await Promise.all(Array.from({ length: count * 2 }, () => freePort(world)));
    const cluster = Array.from({ length: count }, (_each, at) => `m${at + 1}=http://127.0.0.1:${ports[count + at]}`).join(",");
    const masters = [];
    for (let at = 0; at < count; at++) {
      const name = `m${at + 1}`;
      const flags = ["-master-addr", `127.0.0.1:${ports[at]}`, "-data-dir", join(folder, name), ...more];
      if (count > 1) flags.push("-peer-urls", `http://127.0.0.1:${ports[count + at]}`, "-initial-cluster", cluster);
      masters.push(await start("dm-master", name, ports[at] as number, flags));
    }
    for (const master of masters) await until(`${master.name} answers`, () => ask(master, "ListMember", { leader: true }), 60_000);
    return masters;
  }

  async function startWorkers(masters: readonly Process[], ...names: readonly string[]): Promise<Process[]> {
    const started = [];
    for (const name of names) {
      const port = await freePort(world);
      const join_ = masters.map(({ address }) => address).join(",");
      started.push(await start("dm-worker", name, port, ["-worker-addr", `127.0.0.1:${port}`, "-join", join_]));
    }
    return started;
  }

  async function ask(master: Process, method: string, request: Message = {}): Promise<Message> {
    using client = createRpcClient(world, master.address);
    return await client.call(masterWire, method, request, { deadlineMs: 40_000 });
  }

  async function logs(lineCount = 25): Promise<string> {
    const parts: string[] = [];
    for (const file of processes.flatMap(({ logFile }) => [logFile, `${logFile}.out`])) {
      const text = await readFile(file, "utf8").catch(() => "");
      if (text !== "") parts.push(`── ${file}\n${text.trimEnd().split("\n").slice(-lineCount).join("\n")}`);
    }
    return parts.join("\n");
  }

  /** Polls until the condition holds. A timeout reports the last error and the logs. */
  async function until<T>(what: string, look: () => Promise<T | null | false | undefined>, limitMs = 30_000, everyMs = 50): Promise<T> {
    const end = world.clock.monotonicMs() + limitMs;
    let last: unknown = "nothing";
    for (;;) {
      try {
        const found = await look();
        if (found !== null && found !== false && found !== undefined) return found;
      } catch (error) {
        last = error;
      }
      if (world.clock.monotonicMs() > end) throw new Error(`${what}: not within ${limitMs} ms; last: ${String(last)}\n${await logs()}`);
      await world.clock.sleep(everyMs); // there is no event to wait for
    }
  }

  async function freeWorkers(master: Process, count: number, limitMs?: number): Promise<void> {
    await until(
      `${count} workers are free`,
      async () => {
        const text = JSON.stringify(await ask(master, "ListMember", { worker: true }));
        return text.split('"stage":"free"').length - 1 >= count;
      },
      limitMs,
    );
  }

  async function end(): Promise<void> {
    for (const each of processes) {
      each.child.kill("SIGCONT");
      each.child.kill("SIGKILL");
    }
    for (const each of processes) await each.child.exited;
    processes = [];
    if (folder !== "") await rm(folder, { recursive: true, force: true });
  }

  return {
    /** All that were started, in order. */
    get processes(): readonly Process[] {
      return processes;
    },
    makeFolder,
    start,
    startMasters,
    startWorkers,
    ask,
    logs,
    until,
    freeWorkers,
    end,
  };
}
