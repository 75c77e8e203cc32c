import { expect, test } from "vitest";
import { read, rowsOf, write } from "./testing/rows.ts";
import { startNodes } from "./testing/simulated-nodes.ts";

test.each(["redo", "page"])("a process that was frozen in a %s write and wakes up after the recovery changes nothing", async (kind) => {
  for (let frozenAtMs = 0; frozenAtMs < 30; frozenAtMs += 3) {
    const nodes = await startNodes({ diskDelayMsMax: 5 });
    const { simulation, database } = nodes;
    const victim = nodes.node(1);
    await write(nodes, 1, [["ta", "old"]]);
    const transaction = victim.engine.storage.begin({ isOptimistic: true });
    transaction.put("ta", "late");
    const work = Promise.allSettled([kind === "redo" ? transaction.commit() : victim.engine.checkpoint()]);
    await simulation.pass(frozenAtMs);
    simulation.freeze(victim.name);
    nodes.expel(victim);
    await write(nodes, 0, [["ta", "new"]]);
    await simulation.complete(nodes.node(0).engine.checkpoint());
    const files = [database.data, ...database.logs.flat()];
    const before = Buffer.concat(files.map(({ bytes }) => bytes));
    simulation.thaw(victim.name);
    await simulation.complete(Promise.race([work, victim.clock.sleep(900)]));
    expect(Buffer.concat(files.map(({ bytes }) => bytes)).equals(before)).toBe(true);
    expect(await read(nodes, 0)).toEqual(new Map([["ta", "new"]]));
  }
});

test("a node whose redo has failed does not let a peer fall back to an older page", async () => {
  const nodes = await startNodes();
  await write(nodes, 1, [["ta", "old"]]);
  await nodes.simulation.complete(nodes.node(1).engine.checkpoint());
  await write(nodes, 1, [["ta", "committed"]]);
  nodes.node(1).isDiskBroken = true;
  await expect(write(nodes, 1, [["ta", "undetermined"]])).rejects.toMatchObject({ errno: 1180 });
  const values = Promise.all(
    [0, 1].map(() =>
      nodes
        .node(0)
        .engine.storage.begin()
        .lock(["ta"], { waitMs: 0 })
        .catch(() => []),
    ),
  );
  await nodes.simulation.pass(100);
  nodes.crash(nodes.node(1));
  expect((await nodes.simulation.complete(values)).flat()).toEqual(["committed"]);
});

test("a snapshot that is being agreed on while a node joins hides that node's later commits", async () => {
  const nodes = await startNodes({ nodeCount: 3 });
  const { simulation } = nodes;
  await write(nodes, 0, rowsOf("tb", 50, 300));
  nodes.crash(nodes.node(2));
  await write(nodes, 1, [["tz", "1"]]);
  await nodes.join(2);
  simulation.network.cut("node0", "node1");
  const transaction = nodes.node(0).engine.storage.begin();
  const snapshot = transaction.takeSnapshot();
  for (const value of ["first", "before"]) await write(nodes, 2, [["ta", value]]);
  for (let count = 0; count < 20; count++) await write(nodes, 1, [[`tz${count}`, "1"]]);
  simulation.network.heal();
  await simulation.complete(snapshot);
  await write(nodes, 2, [["ta", "after"]]);
  expect(await simulation.complete(transaction.snapshot().get("ta"))).toBe("before");
});

test("a snapshot hides the later commits of a node that was behind the others", async () => {
  const nodes = await startNodes({ nodeCount: 3 });
  await write(nodes, 0, rowsOf("tb", 50, 300));
  await write(nodes, 1, [["tz", "1"]]);
  for (const value of ["first", "before"]) await write(nodes, 2, [["ta", value]]);
  for (let count = 0; count < 20; count++) await write(nodes, 1, [[`tz${count}`, "1"]]);
  const transaction = nodes.node(0).engine.storage.begin();
  await nodes.simulation.complete(transaction.takeSnapshot());
  await write(nodes, 2, [["ta", "after"]]);
  expect(await nodes.simulation.complete(transaction.snapshot().get("ta"))).toBe("before");
});

test("a checkpoint writes the pages of its redo that another node has taken", async () => {
  const nodes = await startNodes();
  await write(nodes, 1, rowsOf("tb", 50, 300));
  await nodes.simulation.complete(nodes.node(1).engine.checkpoint());
  await write(nodes, 0, [["tz", "moved"]]);
  await nodes.simulation.complete(nodes.node(1).engine.storage.begin().lock(["tz"]));
  await nodes.simulation.complete(nodes.node(0).engine.checkpoint());
  await nodes.restart();
  expect((await read(nodes, 1)).get("tz")).toBe("moved");
});

test("a recovery makes a lost node's last redo durable before it uses it", async () => {
  const nodes = await startNodes();
  const { simulation, database } = nodes;
  const log = database.logs[1]?.[0];
  const transaction = nodes.node(1).engine.storage.begin({ isOptimistic: true });
  transaction.put("ta", "unsynced");
  void Promise.allSettled([transaction.commit()]);
  await simulation.run({ until: () => log?.bytes.includes("unsynced") === true });
  nodes.node(1).kill();
  await simulation.pass(10);
  expect(log?.durable.includes("unsynced")).toBe(false);
  nodes.expel(nodes.node(1));
  expect((await read(nodes, 0)).get("ta")).toBe("unsynced");
});

test("a recovery waits for the commit in flight on a slow survivor", async () => {
  const nodes = await startNodes({ nodeCount: 3 });
  const { simulation } = nodes;
  const slow = nodes.node(1);
  await write(nodes, 1, [["ta", "old"]]);
  const { lsn } = slow.engine.status();
  const transaction = slow.engine.storage.begin({ isOptimistic: true });
  transaction.put("tb", "in flight");
  const commit = transaction.commit();
  await simulation.run({ until: () => slow.engine.status().lsn > lsn });
  simulation.freeze(slow.name);
  nodes.crash(nodes.node(2));
  await simulation.pass(500);
  simulation.thaw(slow.name);
  await simulation.complete(commit);
  await nodes.settle();
  expect((await read(nodes, 0)).get("tb")).toBe("in flight");
});

test("a snapshot of a new database keeps its versions through a recovery", async () => {
  const nodes = await startNodes();
  const rows = rowsOf("ta", 50, 300);
  await write(nodes, 0, rows);
  const transaction = nodes.node(0).engine.storage.begin();
  await nodes.simulation.complete(transaction.takeSnapshot());
  await write(nodes, 0, rowsOf("ta", 50, 400));
  nodes.crash(nodes.node(1));
  await nodes.simulation.pass(2000);
  await write(nodes, 0, rowsOf("ta", 50, 500));
  expect(await nodes.simulation.complete(transaction.snapshot().getMany([...rows.keys()]))).toEqual([...rows.values()]);
});

test("a range lock binds a node that joins, outlives the loss of other nodes, and ends with its own", async () => {
  const nodes = await startNodes({ nodeCount: 3 });
  const { simulation } = nodes;
  const canLock = async (seqno: number) => {
    const transaction = nodes.node(seqno).engine.storage.begin();
    const [{ status }] = await simulation.complete(Promise.allSettled([transaction.lock(["tb"], { waitMs: 0 })]));
    await transaction.rollback();
    return status === "fulfilled";
  };
  nodes.crash(nodes.node(2));
  await nodes.settle();
  const holder = nodes.node(1).engine.storage.begin();
  await simulation.complete(holder.lockRanges([{ start: "ta", end: "tc" }], "shared"));
  await nodes.join(2);
  await nodes.settle();
  expect([await canLock(0), await canLock(2)]).toEqual([false, false]);
  nodes.crash(nodes.node(0));
  await nodes.settle();
  expect(await canLock(2)).toBe(false);
  nodes.crash(nodes.node(1));
  await nodes.settle();
  expect(await canLock(2)).toBe(true);
});
