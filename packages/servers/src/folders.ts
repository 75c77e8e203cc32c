/** Private folders, and the ends of logs. */
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Child, World } from "@skein/base";
import { serverErrors } from "./errors.ts";

/**
 * Creates a private temporary folder that is removed however this process ends. The name contains the process id, so that a
 * later run can remove folders left by a power failure.
 */
export async function makePrivateFolder(world: World, what: string, parent = tmpdir()): Promise<string> {
  const path = join(parent, `skein-${what}-${process.pid}-${Buffer.from(world.random.bytes(6)).toString("hex")}`);
  try {
    await removeAbandoned(world, parent);
    await world.disk.makeFolder(path);
  } catch (error) {
    throw serverErrors.noTemporaryFolder([parent], error);
  }
  removeAtEnd(world, path);
  return path;
}

/**
 * Collects paths until its input closes, which happens when the parent dies, then removes them. It retries because dying
 * servers may still create files.
 */
const remover = `while IFS= read -r path; do set -- "$@" "$path"; done
for try in 1 2 3 4 5 6 7 8 9 10; do rm -rf -- "$@" 2>/dev/null && exit; sleep 0.2; done`;
let removing: Child | null = null;

/** Works even if this process is killed. The path need not exist by then. */
export function removeAtEnd(world: World, path: string): void {
  // Detached, so that signals to the process group do not reach it.
  if (removing === null) {
    removing = world.processes.spawn("sh", ["-c", remover, "sh"], { detached: true, cwd: "/" });
    removing.stdin?.on("error", () => {}); // it was killed: the next process tidies up
  }
  removing.stdin?.write(`${path}\n`);
}

async function removeAbandoned(world: World, parent: string): Promise<void> {
  if ((await world.disk.stat("/proc/self")) === null) return; // without /proc, live processes cannot be identified
  for (const name of await world.disk.list(parent)) {
    const pid = /^skein-[a-z-]+-(\d+)-[0-9a-f]{12}$/.exec(name)?.[1];
    if (pid === undefined || (await world.disk.stat(`/proc/${pid}`)) !== null) continue;
    // another user's folder stays, and several may tidy up at once
    await world.disk.remove(join(parent, name), { recursive: true }).catch(() => {});
  }
}

/** The last lines of a log file; empty when there is none. */
export async function logEnd(world: World, path: string, linesMax = 20): Promise<string> {
  const facts = await world.disk.stat(path);
  if (facts === null) return "";
  await using file = await world.disk.open(path, { readOnly: true });
  const lengthMax = 64 * 1024;
  const text = Buffer.from(await file.read(Math.max(0, facts.sizeBytes - lengthMax), lengthMax)).toString("utf8");
  return text.trimEnd().split("\n").slice(-linesMax).join("\n");
}
