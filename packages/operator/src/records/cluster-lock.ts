import { hostname, userInfo } from "node:os";
import { join } from "node:path";
import { isCodedError, type World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { lockFile } from "../home/file-lock.ts";

/** A holder that was just killed needs a moment to release the lock. */
const waitSeconds = 1;

/** Allows one changing command per cluster. The file is outside the cluster's folder, which deploy, rename and destroy replace. */
export async function lockCluster(world: World, storage: string, cluster: string, command: string): Promise<AsyncDisposable> {
  const file = join(storage, "locks", `${encodeURIComponent(cluster)}.lock`);
  await using held = new AsyncDisposableStack();
  try {
    await world.disk.makeFolder(join(storage, "locks"));
    if (held.use(await lockFile(world, file, waitSeconds)) === null)
      throw hostErrors.locked([cluster, Buffer.from(await world.disk.readFile(file)).toString() || "another command"]);
    await using note = await world.disk.open(file);
    await note.truncate(0);
    const since = new Date(world.clock.nowMs()).toISOString();
    await note.write(0, Buffer.from(`${userInfo().username}@${hostname()} (pid ${process.pid}, since ${since}): ${command}`));
  } catch (error) {
    throw isCodedError(error) ? error : hostErrors.cannotLock([file], error);
  }
  return held.move();
}
