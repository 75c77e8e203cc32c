/** Real hosts for tests: Debian with systemd and sshd, in containers on a network that has no way out. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { causeText, nodeWorld } from "@skein/base";
import { cacheFolder, serverErrors } from "@skein/servers";
import { controlAddress, enterNetwork, type Inside } from "./inside.ts";

export interface TestHosts extends Inside, AsyncDisposable {
  /** 203.0.113.101 and up. Every other address of that /24 is a dead host. */
  readonly addresses: readonly string[];
  readonly controlAddress: string;
  /** The key and the password work for `root`, and for `admin`, whose sudo asks for the password. */
  readonly keyFile: string;
  readonly password: string;
  /** Scratch space that is removed with the hosts. All of them have its folder `shared` as /mnt/shared. */
  readonly folder: string;
  /** For `nsenter --net=`. */
  readonly namespace: string;
  /** Runs a script as root without SSH and returns its output; throws if it fails. */
  on(address: string, script: string): Promise<string>;
  setConnected(address: string, connected: boolean): Promise<void>;
  /** Kills all processes and disconnects the host. Its files stay for `boot`. */
  crash(address: string): Promise<void>;
  boot(address: string): Promise<void>;
}

const { processes, disk, clock } = nodeWorld();
const image = join(cacheFolder, "host-image");
const bootMsMax = 150_000;
const numberOf = (address: string) => address.slice(address.lastIndexOf(".") + 1);

/** On a machine that cannot run containers, this throws the error that `./skein test` lists as "not run". */
export async function startTestHosts(count: number): Promise<TestHosts> {
  await using starting = new AsyncDisposableStack();
  const { folder, group, input, log } = await supervise(starting);
  const pidIn = async (name: string) => {
    const [pid] = (await readFile(join(group, name, "cgroup.procs"), "utf8")).split("\n").filter(Boolean);
    if (pid === undefined) throw new Error(`no process in ${name}`);
    return pid;
  };
  const initOf = (address: string) => pidIn(`${numberOf(address)}/payload/init.scope`);
  const namespace = `/proc/${await pidIn("network")}/ns/net`;
  const on = async (address: string, script: string) =>
    enter([
      "-t",
      await initOf(address),
      "-a",
      "env",
      "-i",
      "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
      "HOME=/root",
      "bash",
      "--norc",
      "-ec",
      script,
    ]);
  const setConnected = async (address: string, connected: boolean) => {
    await enter([
      `--net=${namespace}`,
      "ip",
      "link",
      "set",
      `host${numberOf(address)}`,
      ...(connected ? ["master", "switch"] : ["nomaster"]),
    ]);
    await enter([`--net=${namespace}`, "ip", "neighbour", "flush", "to", address]);
  };
  const boot = async (address: string) => {
    input.write(`${numberOf(address)}\n`);
    await until(() => on(address, "systemctl start multi-user.target; systemctl is-active ssh"), log);
    await setConnected(address, true);
  };
  const crash = async (address: string) => {
    await setConnected(address, false);
    process.kill(Number(await initOf(address)), "SIGKILL");
    await until(async () => {
      const events = await readFile(join(group, numberOf(address), "cgroup.events"), "utf8");
      if (!events.includes("populated 0")) throw new Error(`${address} still has processes`);
    }, log);
  };
  const inside = enterNetwork(namespace, starting.use(new AsyncDisposableStack()));
  const addresses = Array.from({ length: count }, (_, index) => `203.0.113.${101 + index}`);
  await Promise.all(addresses.map(boot));
  const running = starting.move();
  return {
    ...inside,
    addresses,
    controlAddress,
    keyFile: join(folder, "key"),
    password: "skein-hosts",
    folder,
    namespace,
    on,
    setConnected,
    crash,
    boot,
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

async function supervise(cleanup: AsyncDisposableStack) {
  const unsupported = (reason: string) =>
    serverErrors.programMissing([`support for test hosts (${reason.trim().replaceAll(/[,\n]/g, ";")})`]);
  if (process.getuid?.() !== 0) throw unsupported("containers need root");
  if ((await disk.stat(image)) === null) throw serverErrors.programMissing(["the image of the test hosts"]);
  if ((await stat(image)).uid !== 0) throw unsupported(`${image} does not belong to root; remove it and repeat the setup`);
  // Detached, so that it can clean up after a signal to the tests' whole process group.
  const child = spawn("sh", [join(import.meta.dirname, "supervise.sh"), image], { detached: true });
  const closed = once(child, "close");
  let messages = "";
  child.stderr.on("data", (part: Buffer) => {
    messages = (messages + part.toString()).slice(-4000);
  });
  child.stdin.on("error", () => {}); // its messages say why it ended
  cleanup.defer(async () => {
    child.stdin.end();
    child.stdout.resume();
    await closed;
  });
  const lines: string[] = [];
  for await (const line of createInterface(child.stdout)) {
    const [folder = "", group = ""] = lines;
    if (line === "supported") return { folder, group, input: child.stdin, log: () => messages };
    lines.push(line);
  }
  await closed;
  throw unsupported(messages);
}

async function enter(args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await processes.run("nsenter", args, { signal: AbortSignal.timeout(bootMsMax) });
  if (code !== 0) throw new Error(`${args.at(-1)} exited with code ${code}: ${stderr}${stdout}`);
  return stdout;
}

async function until(succeeds: () => Promise<unknown>, log: () => string): Promise<void> {
  for (const endMs = clock.monotonicMs() + bootMsMax; ; await clock.sleep(100)) {
    try {
      await succeeds();
      return;
    } catch (error) {
      if (clock.monotonicMs() > endMs) throw serverErrors.startFailed(["a test host", causeText(error), log()]);
    }
  }
}
