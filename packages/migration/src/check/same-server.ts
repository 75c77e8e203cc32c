/** Whether two connections or addresses lead to one server. */
import { timeLimit, type World } from "@skein/base";
import type { Connection } from "@skein/mysql";
import type { DbConfig } from "../config/subtask-config.ts";
import { connect } from "../live/servers.ts";
import { refusalIn } from "../target/target-errors.ts";

type Queries = Pick<Connection, "query">;

/** For asking another task's server, whose trouble must not hold up this task. */
export const otherServerMsMax = 3000;

/** Whether `address` is that of `server`, which has `own`. False if it does not answer in time. */
export async function leadsTo(world: World, address: DbConfig, own: DbConfig, server: Connection, signal: AbortSignal): Promise<boolean> {
  if (address.host === own.host && address.port === own.port) return true;
  using limit = timeLimit(world.clock, otherServerMsMax, [signal]);
  await using other = await connect(world, address, limit.signal).catch(() => null);
  return other !== null && (await isOneServer(world, other, server, signal));
}

/** Addresses have aliases and server ids repeat, but only one server sees its own named locks. False if it has none. */
export async function isOneServer(world: World, one: Queries, other: Queries, signal: AbortSignal): Promise<boolean> {
  const name = `'skein ${Buffer.from(world.random.bytes(16)).toString("hex")}'`;
  try {
    await one.query(`SELECT GET_LOCK(${name}, 0)`, signal);
    const { rows } = await other.query(`SELECT IS_FREE_LOCK(${name})`, signal);
    await one.query(`SELECT RELEASE_LOCK(${name})`, signal);
    return rows[0]?.[0] === "0";
  } catch (error) {
    if (refusalIn(error) !== null) return false;
    throw error;
  }
}
