import { once } from "node:events";
import { text } from "node:stream/consumers";
import { assert, type World } from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";

/**
 * Takes an exclusive flock, or returns null after `waitSeconds`. Node has no flock, so a child holds it until its input
 * closes, which also happens when this process is killed.
 */
export async function lockFile(world: World, path: string, waitSeconds: number): Promise<AsyncDisposable | null> {
  // Ctrl-C reaches the whole process group, and must not release the lock before its owner has stopped.
  const script = 'exec 9>>"$1"; flock -E 75 -w "$2" 9 || exit; trap "" INT TERM HUP; echo; read -r _';
  const { stdin, stdout, stderr, exited } = world.processes.spawn("sh", ["-c", script, "sh", path, String(waitSeconds)]);
  assert(stdin !== null && stdout !== null && stderr !== null, "the child has pipes");
  const complaint = text(stderr);
  const ended = await Promise.race([once(stdout, "data").then(() => null), exited]);
  if (ended?.code === 75) return null;
  if (ended !== null) throw tiupErrors.cannotWrite([path], (await complaint).trim());
  return {
    [Symbol.asyncDispose]: async () => {
      stdin.end();
      await exited;
    },
  };
}
