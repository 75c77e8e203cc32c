/** The time zone of a statement's session, as the target takes it. */
import type { Connection, QueryEvent } from "@skein/mysql";
import { offsetText, zoneOffset } from "../../expression/core/local-time.ts";
import { knowsZone } from "../../live/servers.ts";
import { textLiteral } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import { type LiteralParts, localLiterals, withTimes } from "./core/local-literals.ts";
import { type LoggingServer, sqlModeOf } from "./core/logged-statement.ts";
import { readNewSession } from "./server-defaults.ts";

export interface TimeZonesOptions {
  readonly source: () => Promise<Connection>;
  readonly target: Target;
  /** The task's time zone, for statements logged without one. */
  readonly timezone: string;
}

export interface SettledEvent {
  readonly event: QueryEvent;
  readonly settled: LiteralParts | null;
}

interface Period {
  readonly firstSeconds: number;
  readonly lastSeconds: number;
}

const daySeconds = 86_400;

export function hasZonedBound(sql: string): boolean {
  const bounds = sql.search(/\bVALUES\b/i);
  return bounds >= 0 && /\bUNIX_TIMESTAMP\b/i.test(sql.slice(bounds));
}

/** The days that a statement names. A zone may have had other rules then than in recent years. */
export function namedDays(sql: string): Period[] {
  const days = new Set(
    sql
      .matchAll(/\b(\d{4})[-/.](\d\d?)[-/.](\d\d?)/g)
      .map(([, year, month, day]) => Date.UTC(Number(year), Number(month) - 1, Number(day)) / 1000),
  );
  return [...days]
    .filter((seconds) => seconds >= 0 && seconds < 2 ** 32)
    .map((seconds) => ({ firstSeconds: seconds, lastSeconds: seconds + daySeconds }));
}

export class TimeZones {
  readonly #options: TimeZonesOptions;
  /** Caches whether the target knows each zone name. */
  readonly #known = new Map<string, boolean>();
  #sharesSystemRules: boolean | null = null;

  constructor(options: TimeZonesOptions) {
    this.#options = options;
  }

  /**
   * Prefers a name, so that literals on the other side of a daylight saving change keep their hour. Falls back to an offset if the target
   * has no time zone tables.
   */
  async of({ timeZone, timestamp }: QueryEvent, signal: AbortSignal): Promise<string> {
    const zone = timeZone === "SYSTEM" ? await this.#systemZone(timestamp, signal) : (timeZone ?? this.#options.timezone);
    // Only text that can be nothing but a zone is put into a statement.
    if (!/^[A-Za-z0-9_+:/-]{1,64}$/.test(zone)) return "+00:00";
    if (/^[+-]|^SYSTEM$/.test(zone)) return zone;
    const isKnown = this.#known.get(zone) ?? (await knowsZone(this.#options.target, zone, signal));
    this.#known.set(zone, isKnown);
    return isKnown ? zone : (zoneOffset(zone, timestamp) ?? zone);
  }

  /** A prepared statement computes its partitions' bounds early, and is then logged without the zone. Most sessions have the source's. */
  async withBoundZone(event: QueryEvent, signal: AbortSignal): Promise<QueryEvent> {
    if (event.timeZone !== null || !hasZonedBound(event.sql)) return event;
    const { timeZone } = await readNewSession(await this.#options.source(), signal);
    return { ...event, timeZone };
  }

  /**
   * Where an offset stands in for the zone, rewrites the times of other seasons so that they mean the same moments. `settled` is null if
   * the statement was left alone.
   */
  async withSameMoments(event: QueryEvent, server: LoggingServer, signal: AbortSignal): Promise<SettledEvent> {
    const { sql, sqlBytes, timeZone } = event;
    const isRewritable = /TIMESTAMP/i.test(sql) && Buffer.from(sql).equals(sqlBytes);
    if (!isRewritable || (await this.isExact(event, signal))) return { event, settled: null };
    const { flavor, sourceVersion: version } = server;
    const { literals, ...settled } = localLiterals(sql, { flavor, version, sqlMode: sqlModeOf(event, flavor) });
    const zones = `${textLiteral(timeZone ?? "")}, ${textLiteral(await this.of(event, signal))}`;
    const source = await this.#options.source();
    const times = await Promise.all(
      literals.map(async ({ time }) => {
        const moved = `NULLIF(CONVERT_TZ('${time}', ${zones}), CAST('${time}' AS DATETIME))`;
        return (await source.query(`SELECT DATE_FORMAT(${moved}, '%Y-%m-%d %H:%i:%s')`, signal)).rows[0]?.[0] ?? null;
      }),
    );
    const text = withTimes(sql, literals, times);
    return { event: { ...event, sql: text, sqlBytes: Buffer.from(text) }, settled };
  }

  /** False if an offset stands in for a zone, whose offset may change over the years. */
  async isExact(event: QueryEvent, signal: AbortSignal): Promise<boolean> {
    return event.timeZone === null || event.timeZone === (await this.of(event, signal));
  }

  /** Whether the statement's zone has the same offset throughout these periods as at the statement's time. */
  async keepsOffset({ timeZone, timestamp }: QueryEvent, periods: readonly Period[], signal: AbortSignal): Promise<boolean> {
    // A period may be in local time, which is less than a day away from UTC.
    const moments = periods.flatMap(({ firstSeconds, lastSeconds }) =>
      momentsOf(firstSeconds - daySeconds, Math.min(lastSeconds + daySeconds, 2 ** 32), 14 * daySeconds),
    );
    return !varies(await offsets(await this.#options.source(), timeZone ?? "+00:00", [timestamp, ...moments], signal));
  }

  /** SYSTEM is the source's machine. The name can stay only if the target's machine has the same rules. */
  async #systemZone(timestamp: number, signal: AbortSignal): Promise<string> {
    const source = await this.#options.source();
    if (this.#sharesSystemRules === null) {
      const moments = momentsOf(daySeconds, 2 ** 31 - daySeconds, 120 * daySeconds);
      const own = await offsets(source, "SYSTEM", moments, signal);
      this.#sharesSystemRules = varies(own) && own === (await offsets(this.#options.target, "SYSTEM", moments, signal));
    }
    if (this.#sharesSystemRules) return "SYSTEM";
    return offsetText(Number(await offsets(source, "SYSTEM", [timestamp], signal)));
  }
}

/** A server's global time zone, or its present offset if that zone is SYSTEM or unknown here. */
export async function defaultZone(server: Pick<Connection, "query">, signal: AbortSignal): Promise<string> {
  const now = "UTC_TIMESTAMP()";
  const sql = `SELECT @@global.time_zone, TIMESTAMPDIFF(MINUTE, ${now}, CONVERT_TZ(${now}, '+00:00', @@global.time_zone))`;
  const [zone, minutes] = (await server.query(sql, signal)).rows[0] ?? [];
  return zone != null && zone !== "SYSTEM" && zoneOffset(zone, 0) !== null ? zone : offsetText(Number(minutes ?? 0));
}

const varies = (minutes: string): boolean => new Set(minutes.split(",")).size > 1;

function momentsOf(firstSeconds: number, lastSeconds: number, stepSeconds: number): number[] {
  const length = Math.ceil((lastSeconds - firstSeconds) / stepSeconds) + 1;
  return Array.from({ length }, (_, step) => Math.min(firstSeconds + step * stepSeconds, lastSeconds));
}

/** The zone's minutes ahead of UTC at each moment, joined by commas. The server's session is in UTC. */
async function offsets(server: Pick<Connection, "query">, zone: string, moments: readonly number[], signal: AbortSignal): Promise<string> {
  const each = moments.map(
    (seconds) => `TIMESTAMPDIFF(MINUTE, FROM_UNIXTIME(${seconds}), CONVERT_TZ(FROM_UNIXTIME(${seconds}), '+00:00', ${textLiteral(zone)}))`,
  );
  return (await server.query(`SELECT CONCAT_WS(',', ${each.join()}) AS offsets`, signal)).rows[0]?.[0] ?? "";
}
