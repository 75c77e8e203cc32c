/**
 * A statement that locks several objects, such as MySQL's ALTER DATABASE, can hold one while it waits for a table that the
 * snapshot has read. If the copy needs that object on another connection, both wait for good, and so do the source's writers. The server
 * sees no deadlock, since it does not know that the connections belong together.
 */
import type { Connection } from "@skein/mysql";
import { lookRegularly } from "../../sync/look-regularly.ts";
import type { CopyRun } from "../copy-run.ts";
import { heldUpBy } from "../core/held-up.ts";
import type { Snapshot } from "./snapshot.ts";
import { SourceLink } from "./source-link.ts";

const looksPerLimit = 4;

/** Closes the snapshot once it is held up. Its readers then find it lost. `own` are the copy's connections to the source. */
export async function releaseIfHeldUp(run: CopyRun, snapshot: Snapshot, own: ReadonlySet<Connection>, signal: AbortSignal): Promise<never> {
  const { world, config, limits } = run;
  const log = world.log.with({ component: "copy", task: config.name, source: config.sourceId });
  await using link = new SourceLink(world, config.from, signal);
  const idsOf = (connections: Iterable<Connection>) => [...connections].flatMap(({ id, isOpen }) => (isOpen ? id : []));
  const look = async () => {
    const [inside, all] = [idsOf(snapshot.connections), idsOf(own)];
    if (inside.length === 0) return;
    const sql = `SELECT ID, COMMAND, STATE FROM information_schema.PROCESSLIST WHERE TIME >= ${limits.heldUpSeconds} AND ID IN (${all.join()})`;
    const { rows } = await (await link.get()).query(sql, signal);
    const lasting = rows.map(([id, command, state]) => ({ id: Number(id), command: command ?? "", state: state ?? "" }));
    const state = heldUpBy(lasting, inside);
    if (state === null) return;
    log.warn("a lock in the source holds up the snapshot, so it is given up; its unfinished tables start again", { state });
    await snapshot[Symbol.asyncDispose]();
  };
  const rhythm = { pauseMsMin: (limits.heldUpSeconds * 1000) / looksPerLimit, pauseFactor: 1 };
  return await lookRegularly({ clock: world.clock, log }, rhythm, look, signal);
}
