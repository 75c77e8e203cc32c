/** Process statistics from `/proc`. Linux only. */
import { join } from "node:path";
import type { World } from "@skein/base";

/** USER_HZ, which is 100 on all supported architectures. */
const ticksPerSecond = 100;
/** Indexes in `/proc/PID/stat`, counted from after the name: utime and cutime. The system time follows each. */
const ownTimeField = 11;
const endedChildrenField = 13;

/** Total user and system time of the processes, in seconds. */
export async function cpuSecondsOf(world: World, pids: readonly number[]): Promise<number> {
  let sum = 0;
  for (const pid of pids) sum += await cpuSeconds(world, String(pid), ownTimeField);
  return sum;
}

/** Total user and system time of this process's finished children. */
export function cpuSecondsOfEndedChildren(world: World): Promise<number> {
  return cpuSeconds(world, "self", endedChildrenField);
}

async function cpuSeconds(world: World, pid: string, field: number): Promise<number> {
  const stat = await textOf(world, `/proc/${pid}/stat`);
  // The name may contain spaces, so fields are counted from its end.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[field]) + Number(fields[field + 1])) / ticksPerSecond;
}

/** Current and peak resident memory in MiB. Throws if the process has ended. */
export async function memoryOf(world: World, pid: number): Promise<{ readonly nowMib: number; readonly peakMib: number }> {
  const status = await textOf(world, `/proc/${pid}/status`);
  const mib = (name: string): number => {
    const kib = new RegExp(`^${name}:\\s+(\\d+) kB`, "m").exec(status)?.[1];
    if (kib === undefined) throw new Error(`/proc/${pid}/status has no ${name}: process ${pid} has ended`);
    return Number(kib) / 1024;
  };
  return { nowMib: mib("VmRSS"), peakMib: mib("VmHWM") };
}

/** IPv4 TCP ports that a process listens on. */
export async function listeningPorts(world: World, pid: number): Promise<number[]> {
  const folder = `/proc/${pid}/fd`;
  const open = (await world.disk.list(folder)).map((name) => join(folder, name));
  // The exit code is ignored: a descriptor may have been closed in the meantime.
  const { stdout } = await world.processes.run("readlink", open);
  const sockets = new Set(stdout.split("\n").map((link) => /^socket:\[(\d+)\]$/.exec(link)?.[1]));
  const lines = (await textOf(world, `/proc/${pid}/net/tcp`)).split("\n").slice(1);
  return lines
    .map((line) => line.trim().split(/ +/))
    .filter((fields) => fields[3] === "0A" && sockets.has(fields[9]))
    .map((fields) => Number.parseInt(fields[1]?.split(":")[1] ?? "", 16))
    .sort((a, b) => a - b);
}

/** Whether any process has `text` in its command line. */
export async function isAnyRunningWith(world: World, text: string): Promise<boolean> {
  for (const name of await world.disk.list("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    const line = await world.disk.readFile(`/proc/${name}/cmdline`).catch(() => null); // it has just ended
    if (line !== null && Buffer.from(line).includes(text)) return true;
  }
  return false;
}

async function textOf(world: World, file: string): Promise<string> {
  return Buffer.from(await world.disk.readFile(file)).toString("latin1");
}
