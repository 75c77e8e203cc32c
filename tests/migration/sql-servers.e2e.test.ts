/** A target of two SQL servers, as behind a load balancer: each lists only its own sessions, and their schema changes outlive a client. */
import { type Logger, nodeWorld, Secret, silentLogger, type World } from "@skein/base";
import { planTopology } from "@skein/cli";
import { openConnection } from "@skein/mysql";
import { sql, startMariadb } from "@skein/servers";
import { openDatabase } from "@skein/sql/testing";
import { afterAll, beforeAll, expect, test } from "vitest";
import { catchUp, prepare } from "../../packages/migration/src/sync/testing/history.ts";
import { never, start, world } from "../../packages/migration/src/sync/testing/running-unit.ts";
import { openTarget } from "../../packages/migration/src/target/target.ts";
import { openRegionEngine } from "../../packages/sql/src/engine/regions/region-engine.ts";
import { openCluster } from "../support/region-cluster.ts";

const servers = new AsyncDisposableStack();
const patiently = { timeout: 60_000 };
let one: { host: string; port: number; user: string; password: string };
let other: typeof one;
const withSecret = (endpoint: typeof one) => ({ ...endpoint, password: new Secret(endpoint.password) });
beforeAll(async () => {
  const topology = planTopology({ pds: 1, stores: 1, labels: [] });
  const { cluster } = servers.use(await openCluster(world, "sql-targets", { topology, network: "loopback" }));
  const serve = async () => {
    const engine = servers.use(await openRegionEngine(world, { endpoints: cluster.pdEndpoints }));
    const port = await servers.use(await openDatabase({ engine })).listen();
    await engine.cluster.register({ host: "127.0.0.1", port, statusPort: 0, version: "", startedAtMs: 0 });
    return { host: "127.0.0.1", port, user: "root", password: "" };
  };
  [one, other] = [await serve(), await serve()];
});
afterAll(() => servers.disposeAsync());

test.each([
  ["target:commit", "INSERT INTO f.t VALUES (1)"],
  ["target:ddl-connect", "CREATE TABLE f.stale (a INT)"],
  ["target:ddl", "CREATE TABLE f.stale (a INT)"],
])("a worker that froze at %s writes nothing after a take-over through the other server", async (frozenAt, statement) => {
  await sql(one, "DROP DATABASE IF EXISTS f; CREATE DATABASE f; CREATE TABLE f.t (a INT)");
  const [held, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const at = async (point: string) => (point === frozenAt ? (held.resolve(), await goOn.promise) : undefined);
  const open = (inWorld: World, endpoint: typeof one, worker: string) =>
    openTarget(
      inWorld,
      { endpoint: withSecret(endpoint), task: "t", sourceId: "s", metaSchema: "fenced", connectionsMax: 2 },
      { role: "sync", worker, signal: never },
    );
  await using old = await open(nodeWorld({ faults: { at } }), one, "w1");
  await old.takeOver();
  const frozen = statement.startsWith("INSERT") ? old.transaction([statement], { repeat: () => [statement] }) : old.ddl(statement);
  await held.promise;
  await using fresh = await open(world, other, "w2");
  await fresh.takeOver();
  await fresh.transaction(["INSERT INTO f.t VALUES (2)"]);
  goOn.resolve();
  await expect(frozen).rejects.toMatchObject({ code: 36101 });
  expect(await sql(other, "SELECT a FROM f.t")).toEqual([{ a: "2" }]);
  expect(await sql(other, "SHOW TABLES FROM f")).toHaveLength(1);
});

test("an ALTER whose job outlives its worker runs once", async () => {
  await using source = await startMariadb(world);
  const config = await prepare(
    source,
    { ...source, ...one, sql: (text) => sql(one, text) },
    { copied: "CREATE TABLE t (id INT PRIMARY KEY, x INT, y INT); INSERT t VALUES (1, 1, 2)", logged: "ALTER TABLE t ADD KEY (x)" },
  );
  await using blocker = await openConnection(world, withSecret(other), { mode: "text" });
  for (const each of ["BEGIN", "DELETE FROM d.t"]) await blocker.execute(each);
  const running = () => sql(one, "SELECT JOB_ID FROM information_schema.DDL_JOBS WHERE STATE = 'running' AND TABLE_NAME = 't'");
  const first = start(config);
  await expect.poll(running, patiently).toHaveLength(1);
  await first.kill();
  const waits = Promise.withResolvers<void>();
  const at = async (point: string) => (point === "target:ddl" ? waits.resolve() : undefined);
  const log: Logger = { ...silentLogger, info: (text) => (text.includes("DDL job") ? waits.resolve() : undefined), with: () => log };
  const second = catchUp(config, nodeWorld({ log, faults: { at } }));
  await waits.promise;
  await blocker.execute("ROLLBACK");
  await second;
  expect((await sql(one, "SHOW INDEX FROM d.t")).map((row) => row["Key_name"])).toEqual(["PRIMARY", "x"]);
});
