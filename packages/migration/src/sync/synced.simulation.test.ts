/**
 * What the status says of a source that fails over to servers with the same GTIDs and other file names. The polling and the client are
 * the real ones. `synced` is never true while a committed transaction is unapplied, and becomes true once none is.
 */
import { type Position, parseGtidSet } from "@skein/mysql";
import { serveSimulated } from "@skein/mysql/testing";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { runSeeds, simulatedSubtask } from "../testing/simulations.ts";
import { LogOrder } from "./log/core/log-order.ts";
import { Progress } from "./progress.ts";
import { SourceLink } from "./source-link.ts";

const uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
const statusColumns = ["File", "Position", "Binlog_Do_DB", "Binlog_Ignore_DB", "Executed_Gtid_Set"];

async function runSeed(seed: number) {
  const sim = new Simulation({ seed, timeMaxMs: 600_000 });
  const { random } = sim;
  const flavor = random.pick(["mysql", "mariadb"] as const);
  const gtidsUpTo = (count: number) => (flavor === "mysql" ? `${uuid}:1-${count}` : `0-1-${count}`);
  let file = "bin.000005";
  let committed = 1;
  const placeOf = (count: number): Position => ({ file, offset: count * 100, gtidSet: parseGtidSet(gtidsUpTo(count), flavor) });
  const startSource = () => {
    const world = sim.world("source");
    const status = () => ({ columns: statusColumns, rows: [[file, committed * 100, "", "", gtidsUpTo(committed)]] });
    return serveSimulated(world, { host: "source", flavor }, () => ({
      statements: [
        [/^SHOW (?:BINARY LOG|MASTER) STATUS$/, status],
        [/^SELECT @@GLOBAL.gtid_binlog_pos$/, () => ({ rows: [[gtidsUpTo(committed)]] })],
        [/^SELECT UNIX_TIMESTAMP/, () => ({ rows: [[world.clock.nowMs() / 1000]] })],
      ],
    }));
  };
  await startSource();

  const world = sim.world("worker");
  const link = new SourceLink(world, simulatedSubtask(flavor, { enableGtid: true, serverId: 7 }));
  const progress = new Progress(world, world.log, link, new LogOrder("gtid"));
  // Transactions that the stream has not delivered are not pending.
  const applier = { applied: placeOf(1), flushed: placeOf(1), oldestPendingMs: null };
  let applied = 1;
  progress.begin(placeOf(1), { retries: { count: 0, last: "", isUnreachable: false } }, applier);
  const life = new AbortController();
  const polling = progress.poll(life.signal).catch(() => life.signal.throwIfAborted());

  const counts = { behindInEarlierFile: 0, syncedInLaterFile: 0 };
  for (let round = 0; round < 30; round++) {
    if (random.chance(0.3)) {
      sim.crash("source");
      file = `${random.pick(["a", "bin", "bin", "z"])}.00000${random.between(1, 9)}`;
      await startSource();
    }
    committed += random.pick([0, 0, 1, 5]);
    if (applied < committed && random.chance(0.5)) {
      applied = random.between(applied + 1, committed);
      applier.applied = placeOf(applied);
    }
    const pauseMs = random.pick([0, 300, 3500]);
    await sim.pass(pauseMs);
    await sim.complete(progress.confirmSynced());
    const { synced } = progress.status();
    const state = `${applied} of ${committed} applied, in ${applier.applied.file} and ${file}`;
    if (applied < committed) expect(synced, state).toBe(false);
    else if (pauseMs > 3000) expect(synced, state).toBe(true);
    if (applied < committed && file < applier.applied.file) counts.behindInEarlierFile++;
    if (synced && file > applier.applied.file) counts.syncedInLaterFile++;
  }
  life.abort();
  await expect(sim.complete(polling)).rejects.toMatchObject({ name: "AbortError" });
  return counts;
}

test("`synced` follows the GTIDs, whatever the files of the source's servers are called", () =>
  runSeeds(
    {
      fixed: 40,
      fresh: 10,
      file: "packages/migration/src/sync/synced.simulation.test.ts",
      countsMin: { behindInEarlierFile: 50, syncedInLaterFile: 5 },
    },
    runSeed,
  ));
