/** A source, a target and a cluster for tests that change running tasks. Each task has a schema of the same name. */
import { nodeWorld } from "@skein/base";
import { compareSchemas } from "@skein/cli";
import { openSql, startMariadb } from "@skein/servers";
import { expect } from "vitest";
import { runDmctl } from "../../packages/migration/src/control/dmctl.ts";
import { MigrationCluster } from "../support/cluster.ts";
import { untilApplied } from "./migrate.ts";

export const patience = { timeout: 90_000, interval: 200 };

export type LiveFixture = Awaited<ReturnType<typeof startLiveFixture>>;

export async function startLiveFixture({ start = startMariadb, gtid = true } = {}) {
  await using stack = new AsyncDisposableStack();
  const world = nodeWorld();
  const source = stack.use(await start(world, { gtid, settings: { "default-time-zone": "+05:00" } }));
  const target = stack.use(await start(world));
  const cluster = stack.use(await MigrationCluster.start({ workers: 1 }));
  const [from, to] = [stack.use(await openSql(source)), stack.use(await openSql(target))];
  await cluster.ready();
  await cluster.createSource("src", source, `enable-gtid: ${gtid}\n`);
  const owned = stack.move();
  const { host, port, user, password } = target;
  return {
    source,
    target,
    cluster,
    from,
    to,
    /** Writes a task file. `more` may define routes and filters, which the source then uses. */
    file: (name: string, tables: readonly string[], more: Readonly<Record<string, object | string>> = {}) => {
      const rules = { "route-rules": Object.keys(more["routes"] ?? {}), "filter-rules": Object.keys(more["filters"] ?? {}) };
      const task = {
        name,
        "task-mode": "all",
        "target-database": { host, port, user, password },
        "mysql-instances": [{ "source-id": "src", "block-allow-list": "b", ...rules }],
        "block-allow-list": { b: { "do-dbs": [name], "do-tables": tables.map((table) => ({ "db-name": name, "tbl-name": table })) } },
      };
      return cluster.writeFile(`${name}.yaml`, JSON.stringify({ ...task, ...more }));
    },
    /** Runs a command that must succeed, and returns the source's message. */
    must: async (...args: string[]) => {
      const { json, stdout, stderr } = await cluster.dmctl(...args);
      if (json.result !== true) throw new Error(stdout + stderr);
      return json.sources?.[0]?.msg;
    },
    /** Runs dmctl in this process, and returns all its output, followed by its exit code. */
    dmctl: async (...args: string[]) => {
      let output = "";
      const print = (text: string) => {
        output += text;
      };
      const io = { stdout: print, stderr: print, env: { DM_MASTER_ADDR: cluster.masters[0]?.address }, lines: async function* () {} };
      const code = await runDmctl(world, { argv: args, io, signal: new AbortController().signal, versionText: "" });
      return `${output}exit ${code}`;
    },
    why: async (task: string) => (await cluster.dmctl("query-status", task, "--why")).stdout,
    ids: async (table: string) => (await to.query(`SELECT id FROM ${table} ORDER BY id`)).map(({ id }) => Number(id)),
    applied: (task: string) => untilApplied(cluster, source, task, patience.timeout),
    expectEqual: async (schema: string) =>
      expect((await compareSchemas(source, target, [schema])).filter(({ equal }) => !equal)).toEqual([]),
    /** Repeats statements in the source until it is disposed of. */
    write: async (statements: (turn: number) => string): Promise<AsyncDisposable> => {
      const session = await openSql(source);
      const over = new AbortController();
      const writing = (async () => {
        for (let turn = 1000; !over.signal.aborted; turn++) await session.query(`${statements(turn)}; DO SLEEP(0.005)`);
      })();
      return {
        [Symbol.asyncDispose]: async () => {
          over.abort();
          await writing.finally(() => session.destroy());
        },
      };
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
