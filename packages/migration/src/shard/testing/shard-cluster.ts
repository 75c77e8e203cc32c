/** Sources `a`, `b` and `c` and a target, with real processes. Task `m` merges `shop.t*` into `merged.t`. */
import { nodeWorld } from "@skein/base";
import type { Message } from "@skein/rpc";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { expect } from "vitest";
import { runDmctl } from "../../control/dmctl.ts";
import { createProcessCluster, type Process } from "../../testing/processes.ts";
import type { QueryStatusListMessage, SubTaskStatusMessage } from "../../wire/messages.ts";

const world = nodeWorld();

export const address = ({ host, port, user, password }: DatabaseServer): string => JSON.stringify({ host, port, user, password });

export type ShardCluster = Awaited<ReturnType<typeof startShardCluster>>;

export interface TaskSettings {
  readonly sources: readonly string[];
  /** Lines of the task file. A filter named `f` applies to every source. */
  readonly lines: string;
  /** Default: all. */
  readonly started?: readonly string[];
}

/** `a` replicates by file and offset, the others by GTID. */
export async function startShardCluster({ masterCount = 1, workerCount = 3, startThird = startMariadb } = {}) {
  await using starting = new AsyncDisposableStack();
  const cluster = createProcessCluster(world);
  starting.defer(cluster.end);
  const masters = await cluster.startMasters(masterCount, ["-openapi"]);
  const master = masters[0] as Process;
  const workers = await cluster.startWorkers(masters, ...Array.from({ length: workerCount }, (_, at) => `w${at + 1}`));
  const sources = new Map<string, DatabaseServer>();
  for (const id of ["a", "b", "c"]) sources.set(id, starting.use(await (id === "c" ? startThird : startMariadb)(world)));
  const target = starting.use(await startMariadb(world));
  await cluster.freeWorkers(master, workerCount);
  const ask = cluster.ask.bind(null, master);
  for (const [id, source] of sources) {
    const config = [`{source-id: ${id}, enable-gtid: ${id !== "a"}, from: ${address(source)}}`];
    expect(await ask("OperateSource", { op: "StartSource", config })).toMatchObject({ result: true });
  }
  const server = (id: string) => sources.get(id) ?? target;
  const statuses = async (): Promise<[string, SubTaskStatusMessage][]> => {
    const answer = (await ask("QueryStatus", { name: "m" })) as unknown as QueryStatusListMessage;
    return answer.sources.flatMap(({ sourceStatus, subTaskStatus }) => subTaskStatus.map((each) => [sourceStatus?.source ?? "", each]));
  };
  let marks = 0;
  const positions = new Map<string, string>();
  const started = starting.move();
  return {
    masters,
    workers,
    sources,
    target,
    server,
    ask,
    askOf: (other: Process | undefined, method: string, request: Message) => cluster.ask(other ?? master, method, request),
    statuses,
    until: cluster.until,
    /** Ends the task and empties all servers. */
    async reset(): Promise<void> {
      await ask("OperateTask", { op: "Delete", name: "m" });
      await target.sql("DROP DATABASE IF EXISTS merged; DROP DATABASE IF EXISTS marks; DROP DATABASE IF EXISTS shop2");
      for (const [id, source] of sources) {
        await source.sql(`DROP DATABASE IF EXISTS shop; DROP DATABASE IF EXISTS shop2; CREATE DATABASE shop CHARSET utf8mb4 COLLATE utf8mb4_bin;
          DROP DATABASE IF EXISTS marks; CREATE DATABASE marks; CREATE TABLE marks.${id} (n INT PRIMARY KEY)`);
      }
      positions.clear();
    },
    /** The next task starts here instead of with a copy. */
    async notePositions(): Promise<void> {
      await target.sql("CREATE DATABASE marks");
      for (const [id, source] of sources) {
        await target.sql(`CREATE TABLE marks.${id} (n INT PRIMARY KEY)`);
        const [row] = await source.sql("SHOW MASTER STATUS");
        positions.set(id, `, meta: {binlog-name: ${row?.["File"]}, binlog-pos: ${row?.["Position"]}}`);
      }
    },
    async startTask({ sources: listed, lines, started: only = [] }: TaskSettings): Promise<void> {
      const rules = `block-allow-list: b, route-rules: [shards, others]${lines.includes("filters:") ? ", filter-rules: [f]" : ""}`;
      const task = `name: m\ntask-mode: ${positions.size === 0 ? "all" : "incremental"}\ntarget-database: ${address(target)}\n${lines}
mysql-instances: [${listed.map((id) => `{source-id: ${id}, ${rules}${positions.get(id) ?? ""}}`).join(", ")}]
block-allow-list: {b: {do-dbs: ["shop*", marks]}}
routes:
  shards: {schema-pattern: "shop*", table-pattern: "t*", target-schema: merged, target-table: t}
  others: {schema-pattern: shop, target-schema: merged}`;
      const removeMeta = (await target.sql("SHOW TABLES FROM marks").catch(() => [])).length === 0 || positions.size > 0;
      const answer = await ask("StartTask", { task, sources: only, removeMeta });
      expect(answer, JSON.stringify(answer)).toMatchObject({ result: true, msg: "" });
    },
    /** After a process was killed. */
    async untilRunning(count: number): Promise<void> {
      const isBack = async () => (await statuses()).filter(([, { sync }]) => sync?.["syncerBinlog"]).length === count;
      await cluster.until("the task runs again", isBack, 120_000);
    },
    /** Waits until every running source has read all that it has logged so far. */
    async catchUp(): Promise<void> {
      const mark = ++marks;
      for (const [id] of await statuses()) {
        await server(id).sql(`INSERT INTO marks.${id} VALUES (${mark})`);
        await cluster.until(`${id} has caught up`, async () => {
          const [, status] = (await statuses()).find(([source]) => source === id) ?? [];
          if (status?.stage === "Paused") return true;
          // The copy can bring the mark too, while it has yet to read other tables.
          return status?.unit === "Sync" && (await target.sql(`SELECT 1 FROM marks.${id} WHERE n = ${mark}`)).length > 0;
        });
      }
    },
    async dmctl(words: readonly string[]): Promise<string> {
      let output = "";
      const print = (text: string) => {
        output += text;
      };
      const io = { stdout: print, stderr: print, env: {}, lines: async function* () {} };
      await runDmctl(world, {
        argv: ["--master-addr", master.address, ...words],
        io,
        signal: new AbortController().signal,
        versionText: "",
      });
      return output;
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}
