/**
 * Tells whether rows of a shard would overwrite another shard's. The target does not record where a row came from, and a row in the way
 * may be an older state of the shard's own, or left by an earlier task. So the other shards are asked whether they have its key.
 */
import type { World } from "@skein/base";
import { metastoreErrors } from "@skein/metastore";
import { type ByteString, type Connection, MysqlConnectionError, MysqlServerError, quoteTable, type ResultSet } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { listTables, openSource, sourceTable } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import type { Route } from "../filter/core/router.ts";
import { routedTables } from "../filter/core/table-selection.ts";
import { shardName, type TableRef } from "./core/group.ts";
import { type KeyValues, rowsNotIn, selectByKey, shownKey } from "./core/key-values.ts";

/** Reads the configurations of all started sources of the task. */
export type TaskSubtasks = (signal: AbortSignal) => Promise<readonly SubtaskConfig[]>;

export interface RoutedShard extends TableRef {
  readonly route: Route;
}

export interface Occupants {
  /** Rows of the target that have one of the values. */
  readonly count: number;
  /** Some are not the shard's present rows. */
  readonly hasStrangers: boolean;
  /** Why a source could not be asked about those; null if all were, or none had to be. */
  readonly doubt: string | null;
}

/** Unless the task file says what to do with duplicates. */
export function protectsShards({ loader }: SubtaskConfig): boolean {
  return loader.onDuplicateLogical === "";
}

/** Keeps its connections to the sources until it is disposed. */
export class KeyCollisions implements Disposable {
  readonly #world: World;
  readonly #config: SubtaskConfig;
  readonly #readSubtasks: TaskSubtasks;
  readonly #signal: AbortSignal;
  readonly #connections = new Map<string, Connection>();
  readonly #shards = new Map<string, readonly RoutedShard[]>();
  #subtasks: readonly SubtaskConfig[] | null = null;

  constructor(world: World, config: SubtaskConfig, subtasks: TaskSubtasks, signal: AbortSignal) {
    this.#world = world;
    this.#config = config;
    this.#readSubtasks = subtasks;
    this.#signal = signal;
  }

  /** Throws 36144 if the target has such rows, and another shard has a different row than `shard` with one of the values. */
  async refuse(shard: RoutedShard, key: KeyValues, target: (sql: ByteString) => Promise<ResultSet>): Promise<Occupants> {
    const there = await target(selectByKey(sourceTable(shard.route.schema, shard.route.table), key, []));
    const count = there.rows.length;
    if (count === 0) return { count, hasStrangers: false, doubt: null };
    return { count, ...(await this.refuseAmongShards(shard, key, there)) };
  }

  /** The same, whatever the target has. If given, `there` spares the other shards a question about rows that are the shard's own. */
  async refuseAmongShards(shard: RoutedShard, key: KeyValues, there?: ResultSet): Promise<Omit<Occupants, "count">> {
    let own: ResultSet;
    try {
      own = await this.#select(this.#config, shard, key);
    } catch (error) {
      return { hasStrangers: true, doubt: this.#doubt(this.#config, error) };
    }
    if (there !== undefined && rowsNotIn(there, own).length === 0) return { hasStrangers: false, doubt: null };
    let subtasks: readonly SubtaskConfig[];
    try {
      subtasks = await this.subtasks();
    } catch (error) {
      if (!metastoreErrors.unavailable.is(error)) throw error;
      return { hasStrangers: true, doubt: "no master answers" };
    }
    let doubt: string | null = null;
    for (const subtask of subtasks) {
      try {
        await this.#refuseIn(subtask, shard, key, own);
      } catch (error) {
        doubt = this.#doubt(subtask, error);
      }
    }
    return { hasStrangers: true, doubt };
  }

  /** The names of `shard` and of another one that has a row with one of the values; null if none is known to. */
  async sharers(shard: RoutedShard, key: KeyValues): Promise<string | null> {
    const subtasks = await this.subtasks().catch((error: unknown) => {
      if (metastoreErrors.unavailable.is(error)) return [];
      throw error;
    });
    for (const subtask of subtasks) {
      try {
        for (const other of await this.shardsOf(subtask)) {
          const isItself = addressOf(subtask) === addressOf(this.#config) && isSameTable(other, shard);
          if (isItself || !isSameTable(other.route, shard.route) || (await this.#select(subtask, other, key)).rows.length === 0) continue;
          return this.#names(shard, subtask, other).toSorted().join(" and ");
        }
      } catch (error) {
        this.#doubt(subtask, error);
      }
    }
    return null;
  }

  async subtasks(): Promise<readonly SubtaskConfig[]> {
    return (this.#subtasks ??= await this.#readSubtasks(this.#signal));
  }

  /** In the worker's own source. Null if it does not answer. */
  async ask(sql: ByteString): Promise<ResultSet | null> {
    try {
      return await (await this.#connect(this.#config)).query(sql, this.#signal);
    } catch (error) {
      this.#doubt(this.#config, error);
      return null;
    }
  }

  [Symbol.dispose](): void {
    for (const connection of this.#connections.values()) connection.destroy();
  }

  async #refuseIn(subtask: SubtaskConfig, shard: RoutedShard, key: KeyValues, own: ResultSet): Promise<void> {
    for (const other of await this.shardsOf(subtask)) {
      if (!isSameTable(other.route, shard.route)) continue;
      const [row] = rowsNotIn(await this.#select(subtask, other, key), own);
      if (row === undefined) continue;
      // The shard's own row may have changed since it was read.
      if (addressOf(subtask) === addressOf(this.#config) && isSameTable(other, shard)) continue;
      const names = this.#names(shard, subtask, other);
      const shown = shownKey(key, row);
      // Under a collation, equal keys may print differently.
      const hasRow = own.rows.some((each) => shownKey(key, each).toLowerCase() === shown.toLowerCase());
      throw dmErrors.shardKeysCollide([
        quoteTable(shard.route.schema, shard.route.table),
        hasRow
          ? `${names.toSorted().join(" and ")} have different rows with ${shown}`
          : `${names[0]} had a row with ${shown}, and ${names[1]} has one`,
      ]);
    }
  }

  #names(shard: RoutedShard, subtask: SubtaskConfig, other: RoutedShard): string[] {
    const first = this.#subtasks?.find((each) => addressOf(each) === addressOf(this.#config)) ?? this.#config;
    return [shardName({ ...shard, source: first.sourceId }), shardName({ ...other, source: subtask.sourceId })];
  }

  async shardsOf(subtask: SubtaskConfig): Promise<readonly RoutedShard[]> {
    const known = this.#shards.get(subtask.sourceId);
    if (known !== undefined) return known;
    const shards = routedTables({ subtask, tables: await listTables(await this.#connect(subtask), this.#signal) });
    this.#shards.set(subtask.sourceId, shards);
    return shards;
  }

  async #select(subtask: SubtaskConfig, { schema, table, route }: RoutedShard, key: KeyValues): Promise<ResultSet> {
    const connection = await this.#connect(subtask);
    return await connection.query(selectByKey(sourceTable(schema, table), key, route.extracted), this.#signal);
  }

  async #connect({ sourceId, from }: SubtaskConfig): Promise<Connection> {
    let connection = this.#connections.get(sourceId);
    if (connection?.isOpen !== true) this.#connections.set(sourceId, (connection = await openSource(this.#world, from, this.#signal)));
    return connection;
  }

  #doubt({ sourceId }: SubtaskConfig, error: unknown): string {
    this.#signal.throwIfAborted();
    if (error instanceof MysqlServerError || error instanceof MysqlConnectionError) return `source ${sourceId}: ${error.message}`;
    throw error;
  }
}

const isSameTable = (one: TableRef, other: TableRef) => one.schema === other.schema && one.table === other.table;

/** Tables that `update-task` adds run under an id of their own, so a source is recognised by its server. */
export const addressOf = ({ from }: SubtaskConfig) => `${from.host}:${from.port}`;
