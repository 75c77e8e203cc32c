/** A master's view of a task's locks. It keeps nothing of them, so any master can answer at any time. */

import { timeLimit, type World } from "@skein/base";
import { type Connection, openConnection } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { missingMetaSchema } from "../target/meta-schema.ts";
import { codedTargetError, isMissingTable } from "../target/target-errors.ts";
import { stepsOf } from "../worker/core/subtask.ts";
import { lockId, memberOf, type Shard, withoutMembers } from "./core/group.ts";
import { type Lock, lockOf, relock, type Unlocking, unlock } from "./core/locks.ts";
import { createShardTables, GroupStore } from "./group-store.ts";

const answerMsMax = 5000;
const unlockWaitMsMax = 15_000;
const unlockPollMs = 50;

export const hasLocks = ({ shardMode, mode }: SubtaskConfig): boolean => shardMode !== "" && stepsOf(mode).includes("sync");

/** Records the sources that every schema change has to wait for. The shards of any others no longer count. */
export async function expectSources(world: World, task: SubtaskConfig, sources: readonly string[], signal: AbortSignal): Promise<void> {
  await withStore(world, task, signal, async (store, connection) => {
    const schema = await missingMetaSchema(connection, task.metaSchema, signal);
    for (const statement of [...schema, ...createShardTables(task)]) await connection.execute(statement, signal);
    const known = await store.sources();
    for (const source of sources) if ((known.get(source) ?? "removed") === "removed") await store.setSource(source, "expected");
    const isGone = ({ source }: Pick<Shard, "source">) => !sources.includes(source);
    const gone = [...known].filter(([source, state]) => isGone({ source }) && state !== "removed");
    for (const target of gone.length === 0 ? [] : await store.all()) {
      if (target.members.some(isGone)) await store.update(target, (group) => ({ group: withoutMembers(group, isGone) }));
    }
    for (const [source] of gone) await store.setSource(source, "removed");
  });
}

export interface TaskLock extends Lock {
  readonly sources: readonly string[];
}

export async function readLocks(world: World, task: SubtaskConfig, outer: AbortSignal): Promise<TaskLock[]> {
  using limit = timeLimit(world.clock, answerMsMax, [outer], () => dmErrors.databaseDriver([], new Error("the target does not answer")));
  try {
    return await withStore(world, task, limit.signal, async (store) => {
      const rules = await store.rules();
      const groups = await store.open();
      const circles = await store.circles(groups, rules);
      return groups.flatMap((group) => {
        const lock = lockOf(group, rules);
        if (lock === null) return [];
        const circle = circles.find(({ yielding }) => yielding.group === group);
        return [
          {
            ...lock,
            conflict: lock.conflict ?? circle?.conflict ?? null,
            sources: [...group.members.map(({ source }) => source), ...rules.absent],
          },
        ];
      });
    });
  } catch (error) {
    // The meta tables were dropped by hand, and no worker has made them again.
    if (isMissingTable(error)) return [];
    throw error;
  }
}

/** Returns false if the task has no such lock, and true once the shard's worker has acted. */
export async function unlockLock(
  world: World,
  task: SubtaskConfig,
  id: string,
  unlocking: Unlocking,
  signal: AbortSignal,
): Promise<boolean> {
  return await withStore(world, task, signal, async (store) => {
    const rules = await store.rules();
    const target = (await store.open()).find((group) => lockId(task.name, group) === id);
    if (target === undefined) return false;
    const { shard, group: unlocked } = await store.update(target, (group) => unlock(group, unlocking, rules));
    const statement = memberOf(unlocked, shard)?.waiting?.place.statement;
    const endMs = world.clock.monotonicMs() + unlockWaitMsMax;
    while (memberOf(await store.read(target), shard)?.waiting?.place.statement === statement) {
      if (world.clock.monotonicMs() < endMs) await world.clock.sleep(unlockPollMs, signal);
      else if (unlocking.isForced) break;
      else {
        const { group } = await store.update(target, (stored) => ({ group: relock(stored, shard) }));
        // A long ALTER is under way, or the shard has nothing to run.
        if (group.running !== null || memberOf(group, shard)?.waiting?.ruling !== undefined) break;
        throw dmErrors.lockOwnerNotDone([shard.source, id]);
      }
    }
    return true;
  });
}

async function withStore<T>(
  world: World,
  task: SubtaskConfig,
  signal: AbortSignal,
  work: (store: GroupStore, connection: Connection) => Promise<T>,
): Promise<T> {
  try {
    // Closing it rolls back a transaction that has failed.
    await using connection = await openConnection(world, endpointOf(task.to), { mode: "bytes", signal });
    const transaction = async <R>(body: (own: Connection) => Promise<R>) => {
      await connection.execute("BEGIN", signal);
      const result = await body(connection);
      await connection.execute("COMMIT", signal);
      return result;
    };
    await connection.execute("SET SESSION autocommit = 1", signal);
    return await work(new GroupStore({ query: (sql) => connection.query(sql, signal), transaction }, task), connection);
  } catch (error) {
    throw codedTargetError(error, `the DDL locks of task ${task.name}`);
  }
}
