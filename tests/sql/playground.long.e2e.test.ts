import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { createConnection } from "mysql2/promise";
import { expect, onTestFinished, test } from "vitest";
import { codeBlocks } from "../support/manual.ts";

const world = nodeWorld();
const playground = [join(checkoutFolder, "packages/cli/src/main.ts"), "playground"];
const name = `--name=sql-${process.pid}`;
const ctl = async (...words: string[]) => (await world.processes.run(process.execPath, [...playground, "ctl", name, ...words])).stdout;

/** The ports in the `mysql` commands that it prints. */
async function startPlayground(): Promise<number[]> {
  const child = world.processes.spawn(process.execPath, [...playground, name, "--sql=2", "--network=loopback"]);
  onTestFinished(async () => {
    child.kill("SIGINT");
    await child.exited;
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream?.on("data", (part: Buffer) => {
      output += part.toString();
    });
  await expect.poll(() => output, { timeout: 300_000 }).toContain("control it");
  return [...output.matchAll(/mysql -h 127.0.0.1 -P (\d+) -u root test/g)].map(([, port]) => Number(port));
}

async function connect(port = 0) {
  const connection = await createConnection({
    host: "127.0.0.1",
    port,
    user: "root",
    database: "test",
    multipleStatements: true,
    rowsAsArray: true,
  });
  const closed = new Promise((resolve) => connection.on("error", resolve).on("end", resolve));
  return { id: connection.threadId, closed, run: async (sql: string) => (await connection.query(sql))[0] };
}

test("the quick start works, and outlives a store, a killed SQL server and a restart in mid-transaction", async () => {
  const ports = await startPlayground();
  const [first, second, idle] = [await connect(ports[0]), await connect(ports[1]), await connect(ports[1])];
  await first.run(codeBlocks("docs/sql/quick-start.md", "sql").join("\n"));
  expect(await first.run("SELECT GET_LOCK('job', 60)")).toEqual([[1]]);
  expect(await second.run("SELECT GET_LOCK('job', 0), GET_LOCK('job', 0.1)")).toEqual([[0, 0]]);

  const holder = await connect(ports[0]);
  await holder.run("LOCK TABLES account WRITE; SET autocommit = 0; DELETE FROM account");
  await expect(second.run("SET lock_wait_timeout = 1; LOCK TABLES account WRITE")).rejects.toMatchObject({ errno: 1205 });
  await second.run(`KILL ${holder.id}; SET lock_wait_timeout = DEFAULT; LOCK TABLES account WRITE; UNLOCK TABLES`);
  await holder.closed;

  await ctl("kill", "store-1");
  expect(await second.run("SELECT owner, balance FROM account WHERE balance > 60")).toEqual([["Ann", "70.00"]]);
  await ctl("kill", "sql-1");
  expect(await ctl("status")).toMatch(/sql-1 .*\(dead\)\nsql-2 .*\(running\)/);
  expect(await second.run("SELECT GET_LOCK('job', -1)")).toEqual([[1]]);

  await second.run("BEGIN; DELETE FROM account WHERE owner = 'Ann'");
  await Promise.all([ctl("restart", "sql-2"), idle.closed.then(() => second.run("COMMIT"))]);
  const readAgain = async () => (await connect(ports[1])).run("SELECT owner, IS_FREE_LOCK('job') FROM account");
  await expect.poll(readAgain, { timeout: 120_000, interval: 500 }).toEqual([["Bo", 1]]);
});
