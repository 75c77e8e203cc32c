/**
 * `where` of `mydumpers`. The source's connections work in bytes and UTC, but the user wrote the condition in UTF-8 and local time, so
 * the session changes for the statements that contain it.
 */
import type { ByteString, Connection, RowPacketBatch } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { zoneOffset } from "../../expression/core/local-time.ts";
import { knowsZone } from "../../live/servers.ts";
import { bytesOf, textLiteral } from "../../target/core/meta-tables.ts";
import { whereOf, whereSql } from "../core/extra-args.ts";
import { streamWhole } from "./whole-values.ts";

export interface RowCondition {
  /** In brackets. */
  readonly sql: ByteString;
  /** As SQL. */
  readonly zone: string;
}

/** Null if all rows are wanted. */
export async function readRowCondition(
  source: Connection,
  config: SubtaskConfig,
  nowMs: number,
  signal: AbortSignal,
): Promise<RowCondition | null> {
  const { timezone } = config;
  const text = whereOf(config);
  if (text === "") return null;
  const sql = bytesOf(whereSql(text));
  if (timezone === "") return { sql, zone: "@@global.time_zone" };
  const offset = (await knowsZone(source, timezone, signal)) ? null : zoneOffset(timezone, Math.floor(nowMs / 1000));
  return { sql, zone: textLiteral(offset ?? timezone) };
}

/** Runs a SELECT that contains the condition, if there is one. The rest of it must not depend on the time zone. */
export async function* streamWhere(
  connection: Connection,
  sql: ByteString,
  where: RowCondition | null,
  signal: AbortSignal,
): AsyncGenerator<RowPacketBatch, void, void> {
  await using _session = await sessionFor(connection, where, signal);
  yield* streamWhole(connection, sql, signal);
}

/** Like `streamWhere`, for a small result. */
export async function queryWhere(connection: Connection, sql: ByteString, where: RowCondition | null, signal: AbortSignal) {
  await using _session = await sessionFor(connection, where, signal);
  return await connection.query(sql, signal);
}

async function sessionFor(connection: Connection, where: RowCondition | null, signal: AbortSignal): Promise<AsyncDisposable | null> {
  if (where === null) return null;
  await connection.execute(`SET character_set_client = utf8mb4, character_set_connection = utf8mb4, time_zone = ${where.zone}`, signal);
  return {
    async [Symbol.asyncDispose]() {
      // A result that is abandoned ends its connection.
      if (connection.isOpen) await connection.execute("SET NAMES binary, time_zone = '+00:00'");
    },
  };
}
