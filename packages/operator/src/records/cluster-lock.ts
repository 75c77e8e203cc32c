import { hostname, userInfo } from "node:os";
import { join } from "node:path";
import { isCodedError, type World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";

const heldCode = 75;

/**
 * Allows one changing command per cluster. The kernel holds the lock for a child that ends when this process does, so a lock is
 * never stale. The file is outside the cluster's folder, which deploy, rename and destroy create and remove.
 */
export async function lockCluster(world: World, storage: string, cluster: string, command: string): Promise<AsyncDisposable> {
  const file = join(storage, "locks", `${encodeURIComponent(cluster)}.lock`);
  await using held = new AsyncDisposableStack();
  try {
    await world.disk.makeFolder(join(storage, "locks"));
    held.use(await hold(world, file, cluster));
    await using note = await world.disk.open(file);
    await note.truncate(0);
    const since = new Date(world.clock.nowMs()).toISOString();
    await note.write(0, Buffer.from(`${userInfo().username}@${hostname()} (pid ${process.pid}, since ${since}): ${command}`));
  } catch (error) {
    throw isCodedError(error) ? error : hostErrors.cannotLock([file], error);
  }
  return held.move();
}

async function hold(world: World, file: string, cluster: string): Promise<AsyncDisposable> {
  // The lock must outlast Ctrl-C until the command reaches a safe point. The short wait covers a holder that was just killed.
  const script = `trap '' INT TERM HUP; umask 077; exec 9>>"$1"; flock -w 1 -E ${heldCode} 9 || exit; echo; read -r _`;
  const child = world.processes.spawn("sh", ["-c", script, "tiup-lock", file]);
  const refusal = await Promise.race([child.exited, new Promise<null>((resolve) => child.stdout?.once("data", () => resolve(null)))]);
  if (refusal?.code === heldCode)
    throw hostErrors.locked([cluster, Buffer.from(await world.disk.readFile(file)).toString() || "another command"]);
  if (refusal !== null) throw hostErrors.cannotLock([file]);
  return {
    [Symbol.asyncDispose]: async () => {
      child.kill("SIGKILL");
      await child.exited;
    },
  };
}
