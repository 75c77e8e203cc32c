/** What an operator has told one worker holds for the next. */
import { nodeWorld } from "@skein/base";
import { openMetastore } from "@skein/metastore";
import { expect, onTestFinished, test } from "vitest";
import { createSyncUnit } from "../sync/sync-unit.ts";
import { prepare } from "../sync/testing/history.ts";
import { mariadb, other, useLeanServers } from "../sync/testing/lean-servers.ts";
import { comparedWarnings, never, synced, world } from "../sync/testing/running-unit.ts";
import { plainStart } from "../testing/subtask.ts";
import { keys } from "../wire/keys.ts";
import { StoredInstructions } from "./stored-instructions.ts";

useLeanServers("mariadb", "other");

test.each([
  { commands: ["Skip"], ahead: 0, isRestarted: false, isKept: true, warnings: [] },
  { commands: ["Skip", "Revert"], ahead: 0, isRestarted: false, isKept: false, warnings: [] },
  { commands: ["Skip"], ahead: 0, isRestarted: true, isKept: false, warnings: [] },
  { commands: ["Skip"], ahead: 1, isRestarted: false, isKept: false, warnings: [36196] },
] as const)("another worker follows $commands, $ahead bytes off, unless the task was started again: $isRestarted", async (history) => {
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t SELECT 1 id", logged: "DROP TABLE t" });
  await using store = await openMetastore(world, { kind: "embedded", path: ":memory:" });
  const stage = keys.stage(config.sourceId, config.name);
  const startTask = async () => {
    await store.delete({ key: stage });
    await store.put(stage, "");
  };
  const openUnit = async (worker: string) => {
    const startId = (await store.get(stage))?.createRevision ?? 0;
    const instructions = new StoredInstructions(store, { source: config.sourceId, task: config.name, id: startId });
    instructions.learn(await store.get(instructions.key));
    const own = nodeWorld({ log: world.log });
    return createSyncUnit({ world: own, config, start: plainStart, startId, instructions, worker, signal: never, copy: null });
  };
  await startTask();
  await using first = await openUnit("w1");
  const binlogPos = `${config.meta?.binlogName}:${(config.meta?.binlogPos ?? 0) + history.ahead}`;
  for (const op of history.commands) await first.handleError({ op, binlogPos, sqls: [] });
  if (history.isRestarted) await startTask();

  const unit = await openUnit("w2");
  const ended = unit.run(never).then(
    () => ({ error: null }),
    (error: unknown) => ({ error }),
  );
  const running = { unit, ended, kill: () => unit.stop(1000) };
  onTestFinished(running.kill);
  await synced(running, config);
  expect(await other.sql("SHOW TABLES FROM d")).toHaveLength(history.isKept ? 1 : 0);
  expect((await comparedWarnings(running)).map(({ code }) => code).filter((code) => code === 36196)).toEqual(history.warnings);
});
