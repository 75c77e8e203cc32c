/** Connections of their own for questions to a task's servers, so that a blocked unit does not block them. */
import type { World } from "@skein/base";
import { type Connection, openConnection, quoteTable, quoteText } from "@skein/mysql";
import type { DbConfig, SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { textLiteral } from "../target/core/meta-tables.ts";
import { isDenied, refusalIn } from "../target/target-errors.ts";

export const connect = (world: World, server: DbConfig, signal: AbortSignal): Promise<Connection> =>
  openConnection(world, endpointOf(server), { mode: "text", signal });

/** Quoted for the connections of this file. */
export const metaName = ({ metaSchema, name }: SubtaskConfig, suffix: string): string => quoteTable(metaSchema, `${name}_${suffix}`);

/** For `hasRows`. `id` is a source's, or that of tables which are being added. */
export const globalCheckpoint = (config: SubtaskConfig, id: string): string =>
  `${metaName(config, "syncer_checkpoint")} WHERE id = ${quoteText(id)} AND is_global = 1`;

/** Null if the table or its schema does not exist. NULL values become "". */
export async function rowsIfThere(connection: Pick<Connection, "query">, sql: string, signal: AbortSignal): Promise<string[][] | null> {
  try {
    return (await connection.query(sql, signal)).rows.map((row) => row.map((value) => value ?? ""));
  } catch (error) {
    if ([1049, 1109, 1146].includes(refusalIn(error)?.errno ?? 0)) return null;
    throw error;
  }
}

/** `from` is a quoted table with an optional condition. */
export async function hasRows(server: Pick<Connection, "query">, from: string, signal: AbortSignal): Promise<boolean> {
  return (await rowsIfThere(server, `SELECT 1 FROM ${from} LIMIT 1`, signal))?.length === 1;
}

/** `table` is quoted, and need not exist: a server admits that it is missing only to those who could read it. */
export async function mayRead(server: Pick<Connection, "query">, table: string, signal: AbortSignal): Promise<boolean> {
  try {
    await server.query(`SELECT * FROM ${table} LIMIT 0`, signal);
    return true;
  } catch (error) {
    if (refusalIn(error) === null) throw error;
    return !isDenied(error);
  }
}

/** Names need the server's time zone tables. */
export async function knowsZone(server: Pick<Connection, "query">, zone: string, signal: AbortSignal): Promise<boolean> {
  const { rows } = await server.query(`SELECT CONVERT_TZ('2000-01-01 00:00:00', '+00:00', ${textLiteral(zone)})`, signal);
  return rows[0]?.[0] != null;
}

const answerMsMax = 5000;

/** For one caller's repeated questions. Connects on first use, and again after a failure. */
export class Probe implements Disposable {
  readonly #world: World;
  readonly #server: DbConfig;
  #connection: Connection | null = null;

  constructor(world: World, server: DbConfig) {
    this.#world = world;
    this.#server = server;
  }

  /** A server that refuses or stays silent is an answer too, so its error is returned. */
  async ask(sql: string, outer: AbortSignal): Promise<string[][] | Error> {
    outer.throwIfAborted();
    const patience = new AbortController();
    const giveUp = () => patience.abort(new Error(`no answer within ${answerMsMax / 1000} s`));
    const timer = this.#world.clock.timer(answerMsMax, giveUp);
    outer.addEventListener("abort", giveUp);
    try {
      if (this.#connection?.isOpen !== true) this.#connection = await connect(this.#world, this.#server, patience.signal);
      return (await this.#connection.query(sql, patience.signal)).rows.map((row) => row.map((value) => value ?? ""));
    } catch (error) {
      outer.throwIfAborted();
      return error as Error;
    } finally {
      timer.cancel();
      outer.removeEventListener("abort", giveUp);
    }
  }

  [Symbol.dispose](): void {
    this.#connection?.destroy();
  }
}
