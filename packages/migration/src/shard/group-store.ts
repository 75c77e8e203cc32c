/**
 * A task's groups and sources, in the target's meta schema. There they change under the fence and in step with the checkpoints, and no
 * master has to be running. `shard_group` has a row for each target table, `shard_source` one for each source.
 */

import { type Connection, type ResultSet } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { metaTable, metaTableOptions, textLiteral, textOf } from "../target/core/meta-tables.ts";
import type { Target } from "../target/target.ts";
import { isMissingTable } from "../target/target-errors.ts";
import { type Circle, circlesOf, mayHaveCircles } from "./core/circles.ts";
import { emptyGroup, type Group, type Rules, type TableRef } from "./core/group.ts";
import { groupFromText, groupToText } from "./core/group-text.ts";
import { type Holds, heldIn } from "./core/holds.ts";
import { isOpen } from "./core/locks.ts";

/** A worker's fenced target or a master's plain connection, in "bytes" mode. */
export interface TargetAccess {
  query(sql: string): Promise<ResultSet>;
  /** `body` may run more than once. */
  transaction<T>(body: (connection: Connection) => Promise<T>): Promise<T>;
}

export type ShardTask = Pick<SubtaskConfig, "name" | "metaSchema" | "shardMode" | "strictOptimisticShardMode">;

/** `expected`: it has not named its shards yet. `removed`: the task file no longer lists it. */
export type SourceState = "expected" | "enrolled" | "removed";

export function createShardTables({ metaSchema, name }: ShardTask): string[] {
  return [
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, name, "shard_group")} (
  \`target_schema\` varchar(128) NOT NULL,
  \`target_table\` varchar(128) NOT NULL,
  \`revision\` bigint NOT NULL,
  \`is_open\` tinyint(1) NOT NULL,
  \`state\` longtext NOT NULL,
  PRIMARY KEY (\`target_schema\`,\`target_table\`)
) ${metaTableOptions}`,
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, name, "shard_source")} (
  \`id\` varchar(64) NOT NULL,
  \`state\` varchar(16) NOT NULL,
  \`holds\` longtext NOT NULL,
  \`binlog_name\` varchar(128) NOT NULL,
  PRIMARY KEY (\`id\`)
) ${metaTableOptions}`,
  ];
}

export function groupStoreOf(target: Target, task: ShardTask, signal: AbortSignal): GroupStore {
  return new GroupStore(
    { query: (sql) => target.query(sql, signal), transaction: (body) => target.transactionWith(body, { signal, repeat: () => [] }) },
    task,
  );
}

export class GroupStore {
  readonly #access: TargetAccess;
  readonly #task: ShardTask;
  readonly #groups: string;
  readonly #sources: string;
  /** By revision and name, so that polling reads only what has changed. */
  #lastOpen = new Map<string, Group>();

  constructor(access: TargetAccess, task: ShardTask) {
    this.#access = access;
    this.#task = task;
    this.#groups = metaTable(task.metaSchema, task.name, "shard_group");
    this.#sources = metaTable(task.metaSchema, task.name, "shard_source");
  }

  /** Read it before the groups: a source is enrolled only after all its shards are. */
  async rules(): Promise<Rules> {
    const { name, shardMode, strictOptimisticShardMode } = this.#task;
    const absent = [...(await this.sources())].filter(([, state]) => state === "expected").map(([id]) => id);
    return { task: name, mode: shardMode === "optimistic" ? "optimistic" : "pessimistic", isStrict: strictOptimisticShardMode, absent };
  }

  async sources(): Promise<Map<string, SourceState>> {
    const { rows } = await this.#access.query(`SELECT id, state FROM ${this.#sources} ORDER BY id`);
    return new Map(rows.map(([id, state]) => [textOf(id ?? ""), state as SourceState]));
  }

  async setSource(id: string, state: SourceState): Promise<void> {
    const values = `${textLiteral(id)}, '${state}', '', ''`;
    const sql = `INSERT INTO ${this.#sources} (id, state, holds, binlog_name) VALUES (${values}) ON DUPLICATE KEY UPDATE state = VALUES(state)`;
    await this.#access.transaction((connection) => connection.execute(sql));
  }

  /** "" also if the task has never had a `shard-mode`. */
  async holdsText(id: string): Promise<string> {
    try {
      const { rows } = await this.#access.query(`SELECT holds FROM ${this.#sources} WHERE id = ${textLiteral(id)}`);
      return textOf(rows[0]?.[0] ?? "");
    } catch (error) {
      if (isMissingTable(error)) return "";
      throw error;
    }
  }

  /** For the transaction of a checkpoint. `binlog_name` is the oldest file that a relay must keep. */
  holdsStatement(id: string, holds: Holds): string {
    const values = `holds = ${textLiteral(holds.toText())}, binlog_name = ${textLiteral(holds.oldest?.file ?? "")}`;
    return `UPDATE ${this.#sources} SET ${values} WHERE id = ${textLiteral(id)}`;
  }

  async all(): Promise<Group[]> {
    const { rows } = await this.#access.query(`SELECT state FROM ${this.#groups} ORDER BY target_schema, target_table`);
    return rows.map(([state]) => groupFromText(textOf(state ?? "")));
  }

  /** The groups that may have a lock. */
  async open(): Promise<Group[]> {
    const { rows } = await this.#access.query(
      `SELECT target_schema, target_table, revision FROM ${this.#groups} WHERE is_open = 1 ORDER BY target_schema, target_table`,
    );
    const open = new Map<string, Group>();
    for (const row of rows) {
      const key = JSON.stringify(row);
      open.set(key, this.#lastOpen.get(key) ?? (await this.read({ schema: textOf(row[0] ?? ""), table: textOf(row[1] ?? "") })));
    }
    this.#lastOpen = open;
    return [...open.values()];
  }

  async circles(open: readonly Group[], rules: Rules): Promise<Circle[]> {
    if (!mayHaveCircles(open)) return [];
    const { rows } = await this.#access.query(`SELECT id, holds FROM ${this.#sources} WHERE holds <> ''`);
    return circlesOf(open, new Map(rows.map(([id, holds]) => [textOf(id ?? ""), heldIn(textOf(holds ?? ""))])), rules);
  }

  async read(target: TableRef): Promise<Group> {
    const { rows } = await this.#access.query(`SELECT state FROM ${this.#groups} WHERE ${where(target)}`);
    const state = rows[0]?.[0] ?? "";
    return state === "" ? emptyGroup(target) : groupFromText(textOf(state));
  }

  /** Holds the group's row while `change` decides. If the commit gets no answer, `change` runs again on its own result. */
  async update<T extends { readonly group: Group }>(target: TableRef, change: (group: Group) => T): Promise<T> {
    const empty = textLiteral(groupToText(emptyGroup(target)));
    return await this.#access.transaction(async (connection) => {
      await connection.execute(
        `INSERT INTO ${this.#groups} (target_schema, target_table, revision, is_open, state) ` +
          `VALUES (${textLiteral(target.schema)}, ${textLiteral(target.table)}, 0, 0, ${empty}) ON DUPLICATE KEY UPDATE revision = revision + 1`,
      );
      const { rows } = await connection.query(`SELECT state FROM ${this.#groups} WHERE ${where(target)} FOR UPDATE`);
      const before = groupFromText(textOf(rows[0]?.[0] ?? ""));
      const result = change(before);
      if (result.group === before) return result;
      const values = `is_open = ${isOpen(result.group) ? 1 : 0}, state = ${textLiteral(groupToText(result.group))}`;
      await connection.execute(`UPDATE ${this.#groups} SET ${values} WHERE ${where(target)}`);
      return result;
    });
  }
}

function where({ schema, table }: TableRef): string {
  return `target_schema = ${textLiteral(schema)} AND target_table = ${textLiteral(table)}`;
}
