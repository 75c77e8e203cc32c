/** Shards take turns at a table that they share, whichever worker has them. */
import { createHash } from "node:crypto";
import { Semaphore } from "@skein/base";
import type { Target } from "./target.ts";
import { refusalIn } from "./target-errors.ts";

/** A frozen holder must not stop the others for good. */
const waitSecondsMax = 30;

/** A session may take its own lock again, so the lock keeps only other workers out. */
const localTurns = new WeakMap<Target, Semaphore>();

/** Goes on without the turn after that time, or in a server without named locks, such as a Galera node. */
export async function takeTurn(target: Target, subject: string, signal: AbortSignal): Promise<AsyncDisposable> {
  const name = `'skein ${createHash("sha256").update(subject).digest("hex").slice(0, 32)}'`;
  const ask = (call: string) =>
    target.query(`SELECT ${call}`, signal).then(
      ({ rows }) => rows[0]?.[0],
      (error: unknown) => {
        if (refusalIn(error) === null) throw error;
        return null;
      },
    );
  const local = localTurns.get(target) ?? new Semaphore(1);
  localTurns.set(target, local);
  await using turn = new AsyncDisposableStack();
  turn.use(await local.acquire(signal));
  // Briefly, since other work shares the connection.
  for (let seconds = 0; seconds < waitSecondsMax; seconds++) if ((await ask(`GET_LOCK(${name}, 1)`)) !== "0") break;
  turn.defer(async () => void (signal.aborted || (await ask(`RELEASE_LOCK(${name})`))));
  return turn.move();
}
