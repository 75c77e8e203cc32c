/** Runs the units that make up replication, one after the other or side by side, and stops them together. */
import { TaskGroup, type World } from "@skein/base";
import { MysqlConnectionError } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { Unit } from "../unit.ts";

const pollMs = 100;
/** A unit that is done still finishes its transaction or DDL. */
const finishMsMax = 24 * 3600_000;

export const streamEnded = ({ from }: SubtaskConfig): Error =>
  new MysqlConnectionError("CLOSED", from, "the source ended the stream, probably because it is shutting down");

export class UnitRunner {
  readonly #world: World;
  readonly #running = new Set<Unit>();
  #isStopping = false;

  constructor(world: World) {
    this.#world = world;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Runs the unit until it ends or `isDone` holds, and closes it. Returns whether `isDone` held; throws an abort after `stop`. */
  async run(given: Unit, signal: AbortSignal, isDone?: (signal: AbortSignal) => boolean | Promise<boolean>): Promise<boolean> {
    await using unit = given;
    await using beside = new TaskGroup(signal);
    let wasDone = false;
    if (!this.#isStopping) {
      this.#running.add(unit);
      const ended = unit.run(beside.signal).finally(() => this.#running.delete(unit));
      if (isDone !== undefined)
        beside.spawn(async (own) => {
          while (!(await isDone(own))) await this.#world.clock.sleep(pollMs, own);
          wasDone = true;
          await unit.stop(finishMsMax);
        });
      await ended;
    }
    if (this.#isStopping) throw new DOMException("replication is asked to stop", "AbortError");
    return wasDone;
  }

  async stop(graceMs: number): Promise<void> {
    this.#isStopping = true;
    await Promise.all([...this.#running].map((unit) => unit.stop(graceMs)));
  }
}
