/** Holds a unit back while its source or target is busy. A check that cannot be made holds it too: silence may be overload. */
import { unlessAborted, type World } from "@skein/base";
import type { SubtaskConfig, ThrottleConfig } from "../config/subtask-config.ts";
import type { Blocker, Pace } from "../unit.ts";
import { Probe } from "./servers.ts";

const checkMs = 250;
const lockWaitsQuery = `SELECT 1 FROM information_schema.PROCESSLIST
  WHERE TIME >= 1 AND STATE REGEXP '^Waiting for (table|schema) (metadata lock|level lock|flush)' LIMIT 1`;

export class Throttle {
  readonly #world: World;
  readonly #config: SubtaskConfig;
  readonly #limits: ThrottleConfig;
  #reason: string | null = "the servers have not been checked yet";
  #checked = Promise.withResolvers<void>();
  #holdsBackSnapshot = false;
  /** They may be waiting for the snapshot, and they count as running, so holding it back could keep the source busy for good. */
  #hasLockWaits = false;
  #isReleased = false;

  constructor(world: World, config: SubtaskConfig, limits: ThrottleConfig) {
    this.#world = world;
    this.#config = config;
    this.#limits = limits;
  }

  get isHolding(): boolean {
    return this.#reason !== null && !this.#isReleased;
  }

  get blocker(): Blocker | null {
    if (!this.isHolding) return null;
    return { what: `throttled: ${this.#reason}`, nextStep: "Wait, or change `throttle` in the task file and run `dmctl update-task`." };
  }

  readonly pace: Pace = async (signal, holdsLocks = false) => {
    while (this.isHolding) {
      if (holdsLocks && this.#hasLockWaits) return;
      this.#holdsBackSnapshot ||= holdsLocks;
      await unlessAborted(this.#checked.promise, signal);
    }
  };

  /** Lets a unit that is stopping reach its checkpoint. */
  release(): void {
    this.#isReleased = true;
    this.#checked.resolve();
  }

  async watch(signal: AbortSignal): Promise<void> {
    using source = new Probe(this.#world, this.#config.from);
    using target = new Probe(this.#world, this.#config.to);
    for (;;) {
      this.#reason = (await this.#objection("source", source, signal)) ?? (await this.#objection("target", target, signal));
      const matters = this.#reason !== null && (this.#holdsBackSnapshot || this.#hasLockWaits);
      const waits = matters ? await source.ask(lockWaitsQuery, signal) : [];
      this.#hasLockWaits = !(waits instanceof Error) && waits.length > 0;
      this.#holdsBackSnapshot = false;
      this.#checked.resolve();
      this.#checked = Promise.withResolvers();
      await this.#world.clock.sleep(checkMs, signal);
    }
  }

  async #objection(side: "source" | "target", probe: Probe, signal: AbortSignal): Promise<string | null> {
    const threadsMax = this.#limits[`${side}ThreadsRunningMax`];
    if (threadsMax > 0) {
      const rows = await probe.ask("SHOW GLOBAL STATUS LIKE 'Threads_running'", signal);
      if (rows instanceof Error) return `cannot read the ${side}'s Threads_running: ${rows.message}`;
      const threads = rows[0]?.[1];
      if (threads === undefined) return `the ${side} does not report Threads_running; use ${side}-query instead`;
      if (Number(threads) > threadsMax) return `the ${side}'s Threads_running is ${threads}, above ${threadsMax}`;
    }
    const query = this.#limits[`${side}Query`];
    if (query === "") return null;
    const rows = await probe.ask(query, signal);
    if (rows instanceof Error) return `${side}-query failed: ${rows.message}`;
    const value = Number(rows[0]?.[0] ?? 0);
    return value <= 0 ? null : `${side}-query returned ${Number.isNaN(value) ? "something other than a number" : value}`;
  }
}
