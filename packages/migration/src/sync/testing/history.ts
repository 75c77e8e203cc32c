/** Runs a small history of statements: the first part is copied, and the rest is replicated by a task that is behind. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { type CodedError, isCodedError, type Logger, nodeWorld, silentLogger } from "@skein/base";
import { currentPosition, openConnection } from "@skein/mysql";
import type { DatabaseServer } from "@skein/servers";
import { expect } from "vitest";
import type { LoaderConfig, SubtaskConfig } from "../../config/subtask-config.ts";
import { createCopyUnit } from "../../copy/copy-unit.ts";
import { createDumpUnit } from "../../copy/dump/dump-unit.ts";
import { createLoadUnit } from "../../copy/dump/load-unit.ts";
import { endpointOf } from "../../endpoint.ts";
import { onDuplicate, testSubtask } from "../../testing/subtask.ts";
import type { CopyWatermarks } from "../tables/tables.ts";
import { comparedWarnings, expectEqual, never, type Running, start, synced, world } from "./running-unit.ts";

export interface History {
  /** Tables that the user created in the target. */
  readonly prepared?: string;
  /** The copy's `on-duplicate-logical`, which it needs if those have rows. */
  readonly duplicates?: LoaderConfig["onDuplicateLogical"];
  readonly copied: string;
  readonly logged: string;
  readonly stopsWith?: number;
}

export async function copyWith(config: SubtaskConfig, inWorld = world): Promise<void> {
  await using copy = createCopyUnit(inWorld, config, { worker: "w1" });
  await copy.run(never);
}

/** Copies, runs the logged statements, and returns the incremental task that has them ahead of it. */
export async function prepare(
  source: DatabaseServer,
  target: DatabaseServer,
  { prepared, duplicates = "", copied, logged }: History,
  inWorld = world,
): Promise<SubtaskConfig> {
  const clean = ["d", "dm_meta", "skein_mark"].map((schema) => `DROP DATABASE IF EXISTS ${schema};`).join("");
  await source.sql(`${clean} CREATE DATABASE d; USE d; ${copied}`);
  await target.sql(prepared === undefined ? clean : `${clean} CREATE DATABASE d; USE d; ${prepared}`);
  await copyWith(onDuplicate(testSubtask(source, target, { mode: "full" }), duplicates), inWorld);
  await using connection = await openConnection(world, endpointOf(testSubtask(source, target).from), { mode: "text" });
  const { file, offset } = await currentPosition(connection);
  await source.sql(`USE d; ${logged}`);
  return testSubtask(source, target, { meta: { binlogName: file, binlogPos: offset, binlogGtid: "" } });
}

export async function catchUp(config: SubtaskConfig, inWorld = world, copy: CopyWatermarks | null = null): Promise<void> {
  const running = start(config, "w1", inWorld, copy);
  try {
    await synced(running, config);
  } finally {
    await running.kill();
  }
}

/** Runs the statements in a MariaDB source, with `binlog skip` set for the first of them. */
export async function skipNext(running: Running, config: SubtaskConfig, source: DatabaseServer, sql: string): Promise<void> {
  await synced(running, config);
  const [end] = await source.sql("SHOW MASTER STATUS");
  await running.unit.handleError({ op: "Skip", binlogPos: `${end?.["File"]}:${end?.["Position"]}`, sqls: [] });
  await source.sql(sql);
  await synced(running, config);
}

export async function check(source: DatabaseServer, target: DatabaseServer, history: History): Promise<void> {
  const migration = prepare(source, target, history).then(catchUp);
  if (history.stopsWith !== undefined) return await expect(migration).rejects.toMatchObject({ code: history.stopsWith });
  await migration;
  expect(await expectEqual(source, target, "d")).toBeGreaterThan(0);
}

/** What the status shows once the task has caught up. */
export function warningsOf(config: SubtaskConfig, inWorld = world): Promise<readonly CodedError[]> {
  return doubtsOf(comparingRows(config), inWorld);
}

export const comparingRows = (config: SubtaskConfig): SubtaskConfig => ({ ...config, syncer: { ...config.syncer, compareRows: true } });

/** The same without a comparison of rows, which may see only a sample. */
export async function doubtsOf(config: SubtaskConfig, inWorld = world): Promise<readonly CodedError[]> {
  const running = start(config, "w1", inWorld);
  try {
    await synced(running, config);
    return await comparedWarnings(running);
  } finally {
    await running.kill();
  }
}

/** A world that collects what is logged as different definitions. */
export function watchDifferences(): { readonly reports: string[]; readonly watched: typeof world } {
  const reports: string[] = [];
  const log: Logger = {
    ...silentLogger,
    warn: (_message, { error } = {}) => {
      if (isCodedError(error) && error.code === 26107) reports.push(error.detail);
    },
    with: () => log,
  };
  return { reports, watched: nodeWorld({ log }) };
}

/** Like `check`, and returns what the copy and the replication reported as different definitions. */
export async function reportedDifferences(source: DatabaseServer, target: DatabaseServer, history: History): Promise<string[]> {
  const { reports, watched } = watchDifferences();
  const warnings = await warningsOf(await prepare(source, target, history, watched));
  await expectEqual(source, target, "d");
  return [...new Set([...reports, ...warnings.filter(({ code }) => code === 26107).map(({ detail }) => detail)])];
}

/** Runs the statements in the source, and migrates the result through dump files. */
export async function dumpAndLoad(
  source: DatabaseServer,
  target: DatabaseServer,
  sql: string,
  prepared = "DO 0",
  inWorld = world,
  duplicates: History["duplicates"] = "",
): Promise<void> {
  await prepare(source, target, { prepared, copied: "", logged: sql });
  await target.sql("DROP DATABASE dm_meta");
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-json-`);
  const usual = onDuplicate(testSubtask(source, target, { mode: "full" }), duplicates);
  const config = { ...usual, loader: { ...usual.loader, dir: `${folder.path}/dump` } };
  await using dump = createDumpUnit(world, config);
  await dump.run(never);
  await using load = createLoadUnit(inWorld, config, { worker: "w1" });
  await load.run(never);
}
