/** The time zone of a statement's session, as the target takes it. */
import type { Connection, QueryEvent } from "@skein/mysql";
import { zoneOffset } from "../expression/core/local-time.ts";
import { textLiteral } from "../target/core/meta-tables.ts";
import type { Target } from "../target/target.ts";

export interface TimeZonesOptions {
  readonly source: () => Promise<Connection>;
  readonly target: Target;
  /** The task's time zone, for statements logged without one. */
  readonly timezone: string;
}

export class TimeZones {
  readonly #options: TimeZonesOptions;
  /** Caches whether the target knows each zone name. */
  readonly #known = new Map<string, boolean>();

  constructor(options: TimeZonesOptions) {
    this.#options = options;
  }

  /**
   * Prefers a name, so that literals on the other side of a daylight saving change keep their hour. Falls back to an offset if the target
   * has no time zone tables.
   */
  async of({ timeZone, timestamp }: QueryEvent, signal: AbortSignal): Promise<string> {
    // SYSTEM is the source's machine, which only the source itself knows.
    const zone = timeZone === "SYSTEM" ? await this.#offsetOfSource(timestamp, signal) : (timeZone ?? this.#options.timezone);
    // Only text that can be nothing but a zone is put into a statement.
    if (!/^[A-Za-z0-9_+:/-]{1,64}$/.test(zone)) return "+00:00";
    if (/^[+-]/.test(zone)) return zone;
    let isKnown = this.#known.get(zone);
    if (isKnown === undefined) {
      const { rows } = await this.#options.target.query(`SELECT CONVERT_TZ('2000-01-01 00:00:00', '+00:00', ${textLiteral(zone)})`, signal);
      isKnown = rows[0]?.[0] != null;
      this.#known.set(zone, isKnown);
    }
    return isKnown ? zone : (zoneOffset(zone, timestamp) ?? zone);
  }

  async #offsetOfSource(timestamp: number, signal: AbortSignal): Promise<string> {
    const source = await this.#options.source();
    const { rows } = await source.query(
      `SELECT TIMESTAMPDIFF(MINUTE, FROM_UNIXTIME(${timestamp}), CONVERT_TZ(FROM_UNIXTIME(${timestamp}), '+00:00', 'SYSTEM'))`,
      signal,
    );
    const minutes = Number(rows[0]?.[0] ?? 0);
    const two = (value: number) => String(value).padStart(2, "0");
    return `${minutes < 0 ? "-" : "+"}${two(Math.floor(Math.abs(minutes) / 60))}:${two(Math.abs(minutes) % 60)}`;
  }
}
