/** The server defaults that affect DDL: charsets, collations and version. */

import { type Connection, lowerName } from "@skein/mysql";
import type { Target } from "../../target/target.ts";
import type { SessionDefaults } from "./core/ddl-session.ts";
import type { LoggingServer } from "./core/logged-statement.ts";

export interface ServerDefaults {
  /** As in versioned comments: 80015, 101111, 110806. */
  readonly version: number;
  readonly charset: string | null;
  readonly collation: string | null;
  /** Charset → collation of `CHARACTER SET x` without COLLATE: MariaDB 11's `@@character_set_collations`, MySQL's choice for utf8mb4. */
  readonly collations: Readonly<Record<string, string>>;
  readonly lowerCaseTableNames: 0 | 1 | 2;
}

type Queries = Pick<Connection, "query" | "flavor" | "serverVersion">;

export async function readServerDefaults(server: Queries, signal: AbortSignal): Promise<ServerDefaults> {
  const { rows } = await server.query("SELECT @@character_set_server, @@collation_server, @@lower_case_table_names", signal);
  const [charset = null, collation = null, names] = rows[0] ?? [];
  return {
    version: commentVersion(server.serverVersion),
    charset,
    collation,
    collations: await defaultCollations(server, signal),
    lowerCaseTableNames: names === "1" ? 1 : names === "2" ? 2 : 0,
  };
}

/** What it takes to read the statements in a server's binlog. */
export async function readLoggingServer(server: Queries, signal: AbortSignal): Promise<LoggingServer> {
  const { version, lowerCaseTableNames } = await readServerDefaults(server, signal);
  return { flavor: server.flavor, sourceVersion: version, lowerCaseTableNames };
}

/** What a new session of the server begins with: the best guess where the binlog leaves these settings out. */
export async function readNewSession(
  server: Pick<Connection, "query">,
  signal: AbortSignal,
): Promise<{ timeZone: string | null; explicitDefaultsForTimestamp: boolean }> {
  const { rows } = await server.query("SELECT @@global.time_zone, @@global.explicit_defaults_for_timestamp", signal);
  const [timeZone = null, isExplicit] = rows[0] ?? [];
  return { timeZone, explicitDefaultsForTimestamp: isExplicit === "1" };
}

/** Gives names that are one table in a server the same spelling. */
export type NameFolding = (name: string) => string;

/** On Windows, macOS, Azure and TiDB, letter case does not count. */
export function nameFolding({ lowerCaseTableNames }: ServerDefaults): NameFolding {
  return lowerCaseTableNames === 0 ? (name) => name : lowerName;
}

export async function readSessionDefaults(
  source: Pick<Connection, "query">,
  target: Pick<Target, "query">,
  signal: AbortSignal,
): Promise<SessionDefaults> {
  const sql = "SELECT @@auto_increment_increment, @@auto_increment_offset, @@explicit_defaults_for_timestamp, @@default_storage_engine";
  const { rows } = await target.query(sql, signal);
  const [increment, offset, explicit, present] = rows[0] ?? [];
  return {
    increment: Number(increment),
    offset: Number(offset),
    explicitDefaultsForTimestamp: explicit === "1",
    engine: await otherEngine(source, target, present, signal),
  };
}

/** The source's default engine, if the target supports it but defaults to another. */
async function otherEngine(
  source: Pick<Connection, "query">,
  target: Pick<Target, "query">,
  present: string | null | undefined,
  signal: AbortSignal,
): Promise<string | null> {
  const engine = (await source.query("SELECT @@global.default_storage_engine", signal)).rows[0]?.[0] ?? "";
  return engine === present ? null : await supportedEngine(target, engine, signal);
}

/** Null if the target lacks the engine. */
export async function supportedEngine(target: Pick<Target, "query">, engine: string, signal: AbortSignal): Promise<string | null> {
  if (!/^\w+$/.test(engine)) return null;
  const supported = `SELECT 1 FROM information_schema.engines WHERE engine = _utf8mb4'${engine}' AND support IN (_utf8mb4'YES', _utf8mb4'DEFAULT')`;
  return (await target.query(supported, signal)).rows.length === 0 ? null : engine;
}

/** `11.8.6-MariaDB…` → 110806, in both families. MariaDB before 11 prefixes 5.5.5 for old clients. */
export function commentVersion(text: string): number {
  const [, major = "0", minor = "0", patch = "0"] = /^(?:5\.5\.5-)?(\d+)\.(\d+)\.(\d+)/.exec(text) ?? [];
  return Number(major) * 10_000 + Number(minor) * 100 + Number(patch);
}

async function defaultCollations(server: Queries, signal: AbortSignal): Promise<Readonly<Record<string, string>>> {
  const isMysql = server.flavor === "mysql";
  const variable = isMysql ? "default_collation_for_utf8mb4" : "character_set_collations";
  const { rows } = await server.query(`SHOW GLOBAL VARIABLES LIKE '${variable}'`, signal); // MariaDB 10.11 has none
  const text = rows[0]?.[1] ?? "";
  if (text === "") return {};
  if (isMysql) return { utf8mb4: text };
  return Object.fromEntries(text.split(",").map((pair) => pair.split("=", 2) as [string, string]));
}

/** Collations of a server by the numbers that its binlog has for them. */
export async function readCollationNames(server: Queries, signal: AbortSignal): Promise<ReadonlyMap<number, string>> {
  // In MariaDB, a collation name may apply to several charsets and have no id itself.
  const full = "SELECT id, full_collation_name FROM information_schema.collation_character_set_applicability";
  const plain = "SELECT id, collation_name FROM information_schema.collations";
  const { rows } = await server.query(server.flavor === "mariadb" ? full : plain, signal);
  return new Map(rows.flatMap(([id, name]): [number, string][] => (id == null || name == null ? [] : [[Number(id), name]])));
}

/** Whether the two servers make different tables of the same text. */
export function differInDefaults(a: ServerDefaults, b: ServerDefaults): boolean {
  const series = ({ version }: ServerDefaults) => Math.trunc(version / 100);
  const collations = ({ collations: all }: ServerDefaults) =>
    Object.entries(all)
      .map((pair) => pair.join("="))
      .sort()
      .join();
  return series(a) !== series(b) || a.charset !== b.charset || a.collation !== b.collation || collations(a) !== collations(b);
}

/** Whether the server can read and write JSON documents exactly. */
export function hasJsonTable(server: Pick<Connection, "flavor" | "serverVersion" | "isTiDB">): boolean {
  return server.flavor === "mysql" && !server.isTiDB && commentVersion(server.serverVersion) >= 80_017;
}

/** MariaDB 11.5 extended TIMESTAMP from 2038 to 2106. */
export function hasLongTimestamps(server: Pick<Connection, "flavor" | "serverVersion">): boolean {
  return isLongTimestampVersion(server.flavor, commentVersion(server.serverVersion));
}

export function isLongTimestampVersion(flavor: Connection["flavor"], version: number): boolean {
  return flavor === "mariadb" && version >= 110_500;
}

/** Both have a JSON type, but documents pass between them as text. */
export function losesJsonTypes(...servers: readonly Parameters<typeof hasJsonTable>[0][]): boolean {
  return servers.every(({ flavor }) => flavor === "mysql") && !servers.every(hasJsonTable);
}
