/** The live fixture, with the relay log of its first worker. */
import { readdir, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect } from "vitest";
import { patience, startLiveFixture } from "./live-fixture.ts";

export async function startRelayFixture(options?: Parameters<typeof startLiveFixture>[0]) {
  const live = await startLiveFixture(options);
  const { cluster, from, must } = live;
  const status = async () => (await cluster.sourceStatus("src"))?.relayStatus;
  const folder = async () => join(cluster.folder, "relay-dir/worker-1", (await status())?.relaySubDir ?? "");
  const files = async () => (await readdir(await folder())).filter((name) => /^[\w-]+\.\d+$/.test(name));
  const caughtUp = () => expect.poll(status, patience).toMatchObject({ relayCatchUpMaster: true });
  const logs = async () => (await from.query("SHOW BINARY LOGS")).map((row) => String(row["Log_name"]));
  return {
    ...live,
    status,
    folder,
    files,
    caughtUp,
    /** The table without a key shows any transaction that is repeated or lost. */
    startTask: async (name: string, more: Record<string, object> = {}) => {
      await from.query(
        `CREATE DATABASE ${name}; CREATE TABLE ${name}.t (id INT PRIMARY KEY, v LONGTEXT); CREATE TABLE ${name}.bag (id INT)`,
      );
      await must("start-task", await live.file(name, ["t", "bag"], more));
      await live.applied(name);
    },
    load: (name: string) =>
      live.write((turn) => {
        const change = `BEGIN; REPLACE ${name}.t VALUES (${turn % 50}, REPEAT(UUID(), 200)); INSERT ${name}.bag VALUES (${turn}); COMMIT`;
        return turn % 100 === 0 ? `${change}; FLUSH BINARY LOGS` : change;
      }),
    reads: (task: string, type: "local" | "remote") =>
      cluster.eventually(`${task} reads ${type}`, async () => (await cluster.subtask(task))?.sync?.["binlogType"] === type),
    converged: async (task: string) => {
      await live.applied(task);
      await live.expectEqual(task);
    },
    expectSameBytes: async () => {
      await from.query("FLUSH BINARY LOGS");
      await caughtUp();
      const original = dirname(String((await from.query("SELECT @@log_bin_basename AS path"))[0]?.["path"]));
      const [copy, closed] = [await folder(), (await files()).slice(0, -1)];
      expect(closed).not.toEqual([]);
      for (const name of closed) expect((await readFile(join(copy, name))).equals(await readFile(join(original, name))), name).toBe(true);
    },
    /** Leaves the source its current file only, and returns that. */
    purgeSource: async () => {
      await from.query("FLUSH BINARY LOGS");
      await caughtUp();
      const last = (await logs()).at(-1) ?? "";
      await expect.poll(() => from.query(`FLUSH ENGINE LOGS; PURGE BINARY LOGS TO '${last}'`).then(logs), patience).toEqual([last]);
      return last;
    },
  };
}
