/** A running migration of a small shop with real processes, and dmctl in the test's own. */
import { nodeWorld } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { expect } from "vitest";
import { runDmctl } from "../../control/dmctl.ts";
import { contents } from "../../sync/testing/running-unit.ts";
import { createProcessCluster, type Process } from "../../testing/processes.ts";

const world = nodeWorld();

const shop = `CREATE DATABASE shop CHARSET utf8mb4; USE shop;
  CREATE TABLE item (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20), stock INT, weight FLOAT DEFAULT 0.1, doc JSON);
  CREATE TABLE tag (name VARCHAR(9) CHARSET latin1, day DATE, item INT, PRIMARY KEY (name, day),
    FOREIGN KEY (item) REFERENCES item (id) ON DELETE CASCADE);
  CREATE TABLE log (n INT, note TEXT);
  INSERT INTO item (id, name, stock, doc) VALUES (1, 'a', 0, JSON_OBJECT('p', 1.5)), (2, 'b', 0, NULL), (3, 'c', 0, NULL);
  INSERT INTO tag VALUES ('é', '2024-01-01', 3); INSERT INTO log VALUES (1, 'x'), (1, 'x')`;

type Account = Pick<DatabaseServer, "host" | "port" | "user" | "password">;

export type Migration = Awaited<ReturnType<typeof startMigration>>;

export async function startMigration(startServer = startMariadb, enableGtid = false) {
  await using starting = new AsyncDisposableStack();
  const cluster = createProcessCluster(world);
  const { until, ask } = cluster;
  starting.defer(cluster.end);
  const [master] = (await cluster.startMasters(1)) as [Process];
  const workers = await cluster.startWorkers([master], "w1", "w2");
  const source = starting.use(await startServer(world));
  const target = starting.use(await startServer(world));
  await source.sql(shop);
  await cluster.freeWorkers(master, 2);
  const address = ({ host, port, user, password }: Account) => JSON.stringify({ host, port, user, password });
  const sourceFile = (server: Account) => `{source-id: s, enable-gtid: ${enableGtid}, from: ${address(server)}}`;
  await ask(master, "OperateSource", { op: "StartSource", config: [sourceFile(source)] });
  const task = `{name: t, task-mode: all, reverse: true, target-database: ${address(target)},
    mysql-instances: [{source-id: s, block-allow-list: b, route-rules: [r], validator-config-name: v, loader: {on-duplicate-logical: replace}}],
    block-allow-list: {b: {do-dbs: [shop]}}, routes: {r: {schema-pattern: shop, target-schema: store}},
    validators: {v: {mode: full, validate-interval: 100ms, row-error-delay: 1ms}}}`;
  expect(await ask(master, "StartTask", { task })).toMatchObject({ result: true, msg: "" });

  /** Returns all output. `onOutput` sees it as it grows. */
  const dmctl = async (line: string, hook?: string, onOutput?: (text: string) => void) => {
    let output = "";
    const print = (text: string) => {
      output += text;
      onOutput?.(text);
    };
    const io = { stdout: print, stderr: print, env: {}, lines: async function* () {} };
    const argv = ["--master-addr", master.address, ...line.split(" "), ...(hook === undefined ? [] : ["--hook", hook])];
    const code = await runDmctl(world, { argv, io, signal: new AbortController().signal, versionText: "" });
    return `${output}exit ${code}`;
  };
  const eventually = (what: string, check: () => Promise<void>) => until(what, () => check().then(() => true));
  const shows = (line: string, text: string) => eventually(text, async () => expect(await dmctl(line)).toContain(text));
  await shows("validation status t", "`store`.`item`");
  const started = starting.move();
  return {
    source,
    target,
    master,
    workers,
    ask,
    dmctl,
    shows,
    /** With the task's own file, changed by `edit`. */
    updateTask: (edit = (text: string) => text, options = {}) => ask(master, "UpdateTask", { task: edit(task), inPlace: true, ...options }),
    startTask: (edit: (text: string) => string, options = {}) => ask(master, "StartTask", { task: edit(task), ...options }),
    readSourceAs: (user: string, password = "") =>
      ask(master, "OperateSource", {
        op: "UpdateSource",
        config: [sourceFile({ host: source.host, port: source.port, user, password })],
      }),
    untilEqual: () =>
      eventually("both sides are equal", async () => {
        for (const name of ["item", "tag", "log"])
          expect(await contents(target, `store.${name}`)).toEqual(await contents(source, `shop.${name}`));
      }),
    /** Of the source and the target. */
    readOnly: () =>
      Promise.all([source, target].map(async (server) => /1|ON/.test((await server.sql("SELECT @@read_only v"))[0]?.["v"] ?? ""))),
    repair: async (flags = "") => {
      const plan = await dmctl(`validation repair t${flags}`);
      expect(plan).toContain("Nothing has been changed");
      return dmctl(`validation repair t${flags} ${/--apply \w+/.exec(plan)?.[0]}`);
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}
