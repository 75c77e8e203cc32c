/** Components that `tiup` has started on this machine. Each has a folder `data/<tag>`. */
import { uptime } from "node:os";
import { join } from "node:path";
import type { Disk, World } from "@skein/base";
import { checkName, listIfPresent, readIfPresent, writeText } from "./files.ts";

const recordFile = "tiup_process_meta";

export interface ProcessRecord {
  readonly component: string;
  readonly created_time: string;
  readonly pid: number;
  readonly exec: string;
  readonly args?: readonly string[];
  readonly dir: string;
}

export interface TaggedProcess extends ProcessRecord {
  readonly name: string;
  readonly status: "RUNNING" | "TERM";
}

export const dataFolder = (home: string, tag: string): string => join(home, "data", checkName("tag", tag));

export const recordProcess = (disk: Disk, record: ProcessRecord): Promise<void> =>
  writeText(disk, join(record.dir, recordFile), `${JSON.stringify(record)}\n`, 0o600);

export async function listProcesses({ disk, clock }: World, home: string): Promise<TaggedProcess[]> {
  // After a reboot, the number belongs to another process.
  const bootMs = clock.nowMs() - uptime() * 1000;
  const found: TaggedProcess[] = [];
  for (const name of await listIfPresent(disk, join(home, "data"))) {
    const dir = join(home, "data", name);
    const text = await readIfPresent(disk, join(dir, recordFile));
    if (!text) continue;
    // Field by field: upstream TiUP also records the environment, which may hold secrets.
    const { component, created_time, pid, exec, args = [] } = JSON.parse(text) as ProcessRecord;
    found.push({
      name,
      component,
      created_time,
      pid,
      exec,
      args,
      dir,
      status: Date.parse(created_time) > bootMs && isRunning(pid) ? "RUNNING" : "TERM",
    });
  }
  return found;
}

function isRunning(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0);
  } catch {
    return false; // gone, or the number now belongs to another user's process
  }
}
