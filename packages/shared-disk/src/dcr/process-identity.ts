/** Finds out from Linux's /proc whether a process that wrote to the shared disks still exists. */
import { hexDigest, isRecord } from "@skein/base";
import type { Tool } from "../config/tool.ts";

export interface ProcessIdentity {
  /** Clones of one system image may share it. */
  readonly machine: string;
  readonly boot: string;
  /** Equal within one boot only for processes that see the same pids. */
  readonly table: string;
  readonly pid: number;
  /** Tells the process from a later one with its pid. */
  readonly startTicks: string;
}

/** `otherBoot`: it ran on this machine before a reboot, or it runs on a clone. */
export type Life = "alive" | "gone" | "otherBoot" | "unknown";

const identities = new WeakMap<Tool, Promise<ProcessIdentity>>();

export function ownIdentity(tool: Tool): Promise<ProcessIdentity> {
  const identity = identities.get(tool) ?? readIdentity(tool);
  identities.set(tool, identity);
  return identity;
}

export async function probeProcess(tool: Tool, process: ProcessIdentity): Promise<Life> {
  const own = await ownIdentity(tool);
  if (own.boot !== process.boot) return own.machine === process.machine ? "otherBoot" : "unknown";
  if (own.table !== process.table) return "unknown";
  try {
    const { startTicks, hasEnded } = parseStat(await readText(tool, `/proc/${process.pid}/stat`));
    return startTicks === process.startTicks && !hasEnded ? "alive" : "gone";
  } catch (error) {
    return isRecord(error) && (error["code"] === "ENOENT" || error["code"] === "ESRCH") ? "gone" : "unknown";
  }
}

/** Does nothing unless that very process runs here. Only a later probe proves that it has ended. */
export async function killProcess(tool: Tool, process: ProcessIdentity): Promise<void> {
  const isSameNumbering = (await ownIdentity(tool)).pid === tool.pid;
  if (!isSameNumbering || (await probeProcess(tool, process)) !== "alive") return;
  const { code, stderr } = await tool.world.processes.run("/bin/sh", ["-c", 'kill -KILL "$0"', String(process.pid)]);
  tool.world.log.warn("sent SIGKILL to an expelled process", { pid: process.pid, code, stderr });
}

async function readIdentity(tool: Tool): Promise<ProcessIdentity> {
  const { pid, startTicks } = parseStat(await readText(tool, "/proc/self/stat"));
  const mounts = (await readText(tool, "/proc/self/mountinfo")).split("\n");
  const mount = mounts.findLast((line) => line.split(" ")[4] === "/proc") ?? "";
  // With hidepid, another user's process would look gone.
  const user = mount.includes("hidepid") ? /^Uid:.*/m.exec(await readText(tool, "/proc/self/status"))?.[0] : "";
  return {
    machine: digest(`${tool.hostName} ${await readText(tool, "/etc/machine-id").catch(() => "")}`),
    boot: digest(await readText(tool, "/proc/sys/kernel/random/boot_id")),
    table: digest(`${mount.split(" ")[2]} ${user}`),
    pid,
    startTicks,
  };
}

function parseStat(stat: string): { readonly pid: number; readonly startTicks: string; readonly hasEnded: boolean } {
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  // A zombie's other threads may still be inside a write.
  return { pid: Number.parseInt(stat, 10), startTicks: fields[19] ?? "", hasEnded: fields[0] === "Z" && Number(fields[17]) <= 1 };
}

async function readText({ world }: Tool, path: string): Promise<string> {
  return new TextDecoder().decode(await world.disk.readFile(path));
}

function digest(text: string): string {
  return hexDigest("sha256", new TextEncoder().encode(text)).slice(0, 16);
}
