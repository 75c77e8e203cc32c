/** The sources and relay logs that a worker runs. */
import type { Logger } from "@skein/base";
import type { SourceConfig } from "../config/source-config.ts";
import type { Relay } from "../relay/relay.ts";
import type { Assignment, Assignments } from "./assignments.ts";
import type { SourceWorker } from "./source-worker.ts";

export interface DutyParts {
  readonly readSource: (toml: string) => SourceConfig;
  readonly startSource: (source: SourceConfig) => SourceWorker;
  readonly openRelay: (source: SourceConfig) => Promise<Relay>;
}

type Duty = Assignment & { readonly source: SourceConfig; readonly hasRelay: boolean };

export class Duties {
  readonly sources = new Map<string, SourceWorker>();
  readonly relays = new Map<string, Relay>();
  readonly #log: Logger;
  #current: ReadonlyMap<string, Duty> = new Map();

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Stops what is no longer assigned, then starts what is missing. A relay restarts when its source has new settings. */
  async apply(assignments: Assignments, parts: DutyParts, signal: AbortSignal): Promise<void> {
    const wanted = this.#read(assignments, parts);
    for (const [id, { toml }] of this.#current) {
      const next = wanted.get(id);
      const isSame = next !== undefined && fixedSettings(next.toml) === fixedSettings(toml);
      if (next?.isBound !== true) await this.#stopSource(id);
      if (!isSame || !next.hasRelay) await this.#closeRelay(id);
    }
    this.#current = wanted;
    for (const [id, { source, isBound, hasRelay, isRelayPaused }] of wanted) {
      // The relay comes first: it may hold files that the tasks need and the source has purged.
      if (hasRelay && !this.relays.has(id)) this.relays.set(id, await parts.openRelay(source));
      await this.relays.get(id)?.setPaused(isRelayPaused);
      signal.throwIfAborted();
      if (!isBound || this.sources.has(id)) continue;
      this.#log.info("source starts", { source: id });
      this.sources.set(id, parts.startSource(source));
    }
  }

  /** Nothing more is written to any target. May be called at any time. */
  async kill(reason: unknown): Promise<void> {
    await Promise.all([...this.sources.values()].map((source) => source.kill(reason)));
  }

  async end(how: "stop" | "kill", reason: unknown): Promise<void> {
    for (const source of this.sources.keys()) this.#log.info("source ends", { source, how });
    if (how === "kill") await this.kill(reason);
    else await Promise.all([...this.sources.values()].map((source) => source.stop()));
    this.sources.clear();
    for (const id of this.relays.keys()) await this.#closeRelay(id);
  }

  #read(assignments: Assignments, { readSource }: DutyParts): Map<string, Duty> {
    const duties = new Map<string, Duty>();
    for (const [id, assignment] of assignments) {
      try {
        const source = readSource(assignment.toml);
        duties.set(id, { ...assignment, source, hasRelay: assignment.isRelayWorker || source.enableRelay });
      } catch (error) {
        // One unreadable source must not stop the others.
        this.#log.error("the bound source's configuration cannot be read", { source: id, error });
      }
    }
    return duties;
  }

  async #stopSource(id: string): Promise<void> {
    const source = this.sources.get(id);
    if (source === undefined) return;
    this.#log.info("source ends", { source: id, how: "stop" });
    await source.stop();
    this.sources.delete(id);
  }

  async #closeRelay(id: string): Promise<void> {
    await this.relays.get(id)?.[Symbol.asyncDispose]();
    this.relays.delete(id);
  }
}

/** Leaves out the settings that do not affect a running relay. */
function fixedSettings(toml: string): string {
  return toml.replaceAll(/^(?:enable|enable-relay|relay-[a-z-]+) = .*\n/gm, "");
}
