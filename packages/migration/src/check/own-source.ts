/** A task can read what it writes, if its target is its own source or another task replicates back. It then changes the source without end. */
import { type CodedError, timeLimit, type World } from "@skein/base";
import { type Connection, MysqlServerError, quoteTable } from "@skein/mysql";
import type { DbConfig, SubtaskConfig } from "../config/subtask-config.ts";
import { backSourceId } from "../cutover/core/reverse-task.ts";
import { dmErrors } from "../errors.ts";
import { backSuffix } from "../filter/core/back-tables.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import { connect } from "../live/servers.ts";
import type { Source } from "./source-facts.ts";

const otherServerMsMax = 3000;

export async function ownSourceFaults(world: World, source: Source, target: Connection, signal: AbortSignal): Promise<CodedError[]> {
  const { subtask, tables } = source;
  if (subtask.mode === "dump" || subtask.mode === "load") return [];
  const { filter } = selectionOf(subtask);
  const present = new Set(tables.map(({ schema, table }) => quoteTable(schema, table)));
  const isRead = (schema: string, table: string) =>
    subtask.mode === "full" ? present.has(quoteTable(schema, table)) : filter.tableAllowed(schema, table);
  const found = routedTables(source).find(({ route }) => isRead(route.schema, route.table));
  if (found === undefined || !(await isOneServer(world, source.connection, target, signal))) return [];
  return [dmErrors.ownSource([subtask.sourceId, quoteTable(found.route.schema, found.route.table)])];
}

/** For each of the cluster's `replicating` tasks that brings a table of the target back to one that this task reads. */
export async function loopFaults(
  world: World,
  source: Source,
  target: Connection,
  replicating: readonly SubtaskConfig[],
  signal: AbortSignal,
): Promise<CodedError[]> {
  const { subtask } = source;
  const { filter } = selectionOf(subtask);
  const written = subtask.mode === "dump" ? [] : routedTables(source).map(({ route }) => route);
  const faults: CodedError[] = [];
  for (const other of replicating) {
    // A cutover lets only one of a task and its way back run.
    if (other.name === subtask.name || isWayBackOf(other, subtask) || isWayBackOf(subtask, other)) continue;
    const back = routedTables({ subtask: other, tables: written }).find(({ route }) => filter.tableAllowed(route.schema, route.table));
    if (back === undefined || !(await leadsTo(world, other.from, subtask.to, target, signal))) continue;
    if (await leadsTo(world, other.to, subtask.from, source.connection, signal))
      faults.push(dmErrors.replicatedBack([other.name, quoteTable(back.schema, back.table), subtask.sourceId]));
  }
  return faults;
}

/** A fallback that was made by hand may have the name too. */
const isWayBackOf = (back: SubtaskConfig, { name }: SubtaskConfig): boolean =>
  back.name === name + backSuffix && back.sourceId === backSourceId(name);

/** Whether `address` is that of `server`, which has `own`. Another task's trouble must not hold up this one. */
async function leadsTo(world: World, address: DbConfig, own: DbConfig, server: Connection, signal: AbortSignal): Promise<boolean> {
  if (address.host === own.host && address.port === own.port) return true;
  using limit = timeLimit(world.clock, otherServerMsMax, [signal]);
  await using other = await connect(world, address, limit.signal).catch(() => null);
  return other !== null && (await isOneServer(world, other, server, signal));
}

/** Addresses have aliases and server ids repeat, but only one server sees its own named locks. False if it has none. */
export async function isOneServer(world: World, one: Connection, other: Connection, signal: AbortSignal): Promise<boolean> {
  const name = `'skein ${Buffer.from(world.random.bytes(16)).toString("hex")}'`;
  try {
    await one.query(`SELECT GET_LOCK(${name}, 0)`, signal);
    const { rows } = await other.query(`SELECT IS_FREE_LOCK(${name})`, signal);
    await one.query(`SELECT RELEASE_LOCK(${name})`, signal);
    return rows[0]?.[0] === "0";
  } catch (error) {
    if (error instanceof MysqlServerError) return false;
    throw error;
  }
}
