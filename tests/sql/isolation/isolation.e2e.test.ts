import { nodeWorld } from "@skein/base";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { openSqlCluster, type SqlCluster } from "../../support/sql-cluster.ts";
import { testRangeLocks } from "./range-locks.ts";
import { Workload } from "./workload.ts";

const world = nodeWorld();
let database: SqlCluster;

beforeAll(async () => {
  database = await openSqlCluster(world, "sql-isolation", { servers: 2 });
});
afterAll(() => database[Symbol.asyncDispose]());

test("plain reads allow write skew, and FOR UPDATE prevents it", async () => {
  await using first = await database.connect(0);
  await using second = await database.connect(1);
  const onCall = "SELECT id FROM doctors WHERE on_call";
  await first.query("CREATE TABLE doctors (id INT PRIMARY KEY, on_call BOOL); INSERT INTO doctors VALUES (0, 1), (1, 1)");
  for (const [id, session] of [first, second].entries()) {
    await session.query("BEGIN");
    expect(await session.query(onCall)).toHaveLength(2);
    await session.query(`UPDATE doctors SET on_call = 0 WHERE id = ${id}`);
  }
  for (const session of [first, second]) await session.query("COMMIT");
  expect(await first.query(onCall)).toEqual([]);

  await first.query(`UPDATE doctors SET on_call = 1; BEGIN; ${onCall} FOR UPDATE`);
  await second.query("BEGIN");
  const waiting = second.query(`${onCall} FOR UPDATE`);
  await first.query("UPDATE doctors SET on_call = 0 WHERE id = 0; COMMIT");
  expect(await waiting).toEqual([{ id: "1" }]);
});

describe("range locks", () => testRangeLocks((server) => database.connect(server)));

test("two servers keep snapshot isolation during schema changes", async () => {
  await using workload = new Workload(world, database);
  await workload.start();
  await Promise.all([workload.progress(1), workload.progress(20, /transfers|reads/)]);
  expect(await workload.finish()).toEqual([]);
});
