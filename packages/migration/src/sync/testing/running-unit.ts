/** A replication unit between two real servers, for integration tests. */
import { type CodedError, nodeWorld, type World } from "@skein/base";
import { openConnection } from "@skein/mysql";
import type { DatabaseServer } from "@skein/servers";
import { expect } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import type { TaskSubtasks } from "../../shard/key-collisions.ts";
import { plainStart } from "../../testing/subtask.ts";
import { createSyncUnit, type SyncUnit } from "../sync-unit.ts";
import type { CopyWatermarks } from "../tables/tables.ts";

export const world = nodeWorld();
export const never: AbortSignal = new AbortController().signal;

export interface Running {
  readonly unit: SyncUnit;
  readonly ended: Promise<{ readonly error: unknown }>;
  readonly kill: () => Promise<void>;
}

export function start(
  config: SubtaskConfig,
  worker = "w1",
  inWorld: World = world,
  copy: CopyWatermarks | null = null,
  subtasks?: TaskSubtasks,
): Running {
  const killer = new AbortController();
  const unit = createSyncUnit({ world: inWorld, config, start: plainStart, worker, signal: never, copy, subtasks });
  const ended = unit.run(killer.signal).then(
    () => ({ error: null }),
    (error: unknown) => ({ error }),
  );
  return {
    unit,
    ended,
    kill: async () => {
      killer.abort(new DOMException("killed", "AbortError"));
      await ended;
    },
  };
}

export function hasStarted({ unit }: Running): boolean {
  const status = unit.status();
  return status.kind === "Sync" && status.sync.flushedBinlog !== "";
}

/** Waits until all current changes in the source are applied. */
export async function synced(running: Running, config: SubtaskConfig): Promise<void> {
  // A task without a checkpoint starts where the source is, so the mark must come later.
  while (!hasStarted(running))
    await Promise.race([world.clock.sleep(10), running.ended.then(({ error }) => Promise.reject(error as Error))]);
  await using source = await openConnection(world, endpointOf(config.from), { mode: "text" });
  await source.execute("CREATE DATABASE IF NOT EXISTS skein_mark CHARSET ascii");
  await source.execute("CREATE TABLE IF NOT EXISTS skein_mark.mark (id INT PRIMARY KEY, n BIGINT)");
  const mark = String(world.clock.nowMs());
  // Sources that share a target each have a row.
  await source.execute(`REPLACE INTO skein_mark.mark VALUES (${config.from.port}, ${mark})`);
  await using target = await openConnection(world, endpointOf(config.to), { mode: "text" });
  let failure: unknown = null;
  void running.ended.then(({ error }) => {
    failure = error ?? new Error("the unit has ended");
  });
  for (let tries = 0; tries < 1500; tries++) {
    if (failure !== null) throw failure;
    const { rows } = await target.query(`SELECT n FROM skein_mark.mark WHERE id = ${config.from.port}`).catch(() => ({ rows: [] }));
    if (rows[0]?.[0] === mark) return;
    await world.clock.sleep(20);
  }
  throw new Error(`not synced: ${JSON.stringify(running.unit.status())}`);
}

/** Waits until no table is left to compare. */
export async function comparedWarnings({ unit, ended }: Running): Promise<readonly CodedError[]> {
  for (;;) {
    const status = unit.status();
    if (status.kind === "Sync" && status.sync.uncomparedTables === 0) return status.sync.warnings ?? [];
    await Promise.race([world.clock.sleep(10), ended.then(({ error }) => Promise.reject(error as Error))]);
  }
}

export async function contents(server: DatabaseServer, table: string): Promise<string[]> {
  const rows = await server.sql(`SELECT * FROM ${table}`);
  return rows.map((row) => JSON.stringify(row)).sort();
}

/** Returns how many there are. */
export async function expectSameRows(source: DatabaseServer, target: DatabaseServer, table: string, label = table): Promise<number> {
  const [expected, found] = await Promise.all([contents(source, table), contents(target, table)]);
  expectSameLists(expected, found, label);
  return expected.length;
}

/** Shows a few rows from the first difference on, since the diff of whole large tables takes minutes. */
export function expectSameLists(expected: readonly string[], found: readonly string[], label: string): void {
  const first = expected.findIndex((row, at) => row !== found[at]);
  const from = first < 0 ? expected.length : first;
  expect(found.slice(from, from + 20), `${label}: ${found.length} of ${expected.length} rows`).toEqual(expected.slice(from, from + 20));
}

/** Views are not migrated. */
const namesQuery = (schema: string): string =>
  `SELECT TABLE_NAME name FROM information_schema.TABLES WHERE TABLE_SCHEMA = '${schema}' AND TABLE_TYPE <> 'VIEW' ORDER BY HEX(TABLE_NAME)`;

export async function expectEqual(source: DatabaseServer, target: DatabaseServer, schema: string): Promise<number> {
  const query = namesQuery(schema);
  const names = (await source.sql(query)).map((row) => row["name"] ?? row["NAME"]);
  expect((await target.sql(query)).map((row) => row["name"] ?? row["NAME"])).toEqual(names);
  let rows = 0;
  for (const name of names) {
    const table = `\`${schema}\`.\`${name}\``;
    rows += await expectSameRows(source, target, table);
  }
  return rows;
}

/** Like `expectEqual`, but also compares the CREATE statements. */
export async function expectSameStructures(source: DatabaseServer, target: DatabaseServer, schema: string): Promise<number> {
  const rows = await expectEqual(source, target, schema);
  const structures = async (server: DatabaseServer) => {
    const tables = await server.sql(namesQuery(schema));
    const texts: string[] = [];
    for (const { name } of tables) {
      const [row] = await server.sql(`SHOW CREATE TABLE \`${schema}\`.\`${name}\``);
      texts.push((row?.["Create Table"] ?? "").replace(/ AUTO_INCREMENT=\d+/, ""));
    }
    return texts;
  };
  expect(await structures(target)).toEqual(await structures(source));
  return rows;
}
