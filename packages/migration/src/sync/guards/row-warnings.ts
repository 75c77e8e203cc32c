/**
 * Warnings that rows may differ although the definitions agree. Nothing finds their cause a second time, so they are in the target before
 * any checkpoint passes it. A master clears them there (`validation repair`, `validation clear-warnings`).
 */
import { type CodedError, type Logger, Semaphore, type World } from "@skein/base";
import { isServerFault } from "../../errors.ts";
import { countWarnings, createRowWarningTable, listWarnings, type WarningPlace, warningStatement } from "../../target/row-warning-store.ts";
import type { Target } from "../../target/target.ts";

type Store = Pick<Target, "query" | "ensure" | "transaction">;

const warningsMax = 10_000;
const pollMs = 1000;

export class RowWarnings {
  readonly #log: Logger;
  readonly #place: WarningPlace;
  /** One exchange with the target at a time, so that a list that was read never lacks what was written meanwhile. */
  readonly #turn = new Semaphore(1);
  #stored = new Map<string, CodedError>();
  /** Null for one that is withdrawn. */
  readonly #unsaved = new Map<string, CodedError | null>();

  constructor(log: Logger, place: WarningPlace) {
    this.#log = log;
    this.#place = place;
  }

  get all(): CodedError[] {
    return [...new Map([...this.#stored, ...this.#unsaved]).values()].filter((warning) => warning !== null);
  }

  /** Cheap enough to call for every event. A later warning with the same key replaces the stored one. */
  raise(key: string, make: () => CodedError): void {
    if (this.#unsaved.get(key) != null) return;
    const known = this.#stored.get(key);
    if (known === undefined && this.#stored.size + this.#unsaved.size >= warningsMax) return;
    const error = make();
    this.#unsaved.set(key, error);
    if (known?.message !== error.message) this.#log.warn("rows may differ in the target", { error });
  }

  get(key: string): CodedError | null {
    return (this.#unsaved.has(key) ? this.#unsaved : this.#stored).get(key) ?? null;
  }

  withdraw(key: string): void {
    if (this.#stored.has(key) || this.#unsaved.has(key)) this.#unsaved.set(key, null);
  }

  async load(target: Store, signal: AbortSignal): Promise<void> {
    this.#stored = new Map((await listWarnings(target, this.#place, signal)).map(({ key, warning }) => [key, warning]));
  }

  /** Call before each checkpoint. Repeats of a stored warning are left to `watch`, since every batch may have one. */
  async saveNew(target: Store, signal: AbortSignal): Promise<void> {
    if (this.#unsaved.keys().every((key) => this.#stored.has(key))) return;
    using _turn = await this.#turn.acquire(signal);
    await this.#save(target, signal);
  }

  /** Notices when warnings are cleared. Sends no query while there are none. */
  async watch(clock: Pick<World["clock"], "sleep">, target: Store, signal: AbortSignal): Promise<never> {
    for (;;) {
      await clock.sleep(pollMs, signal);
      try {
        using _turn = await this.#turn.acquire(signal);
        await this.#save(target, signal);
        if (this.#stored.size > 0 && (await countWarnings(target, this.#place, signal)) !== this.#stored.size)
          await this.load(target, signal);
      } catch (error) {
        signal.throwIfAborted();
        // Replication decides whether the target is lost.
        if (!isServerFault(error)) throw error;
        this.#log.debug("warnings about rows are checked later", { error });
      }
    }
  }

  async #save(target: Store, signal: AbortSignal): Promise<void> {
    const changes = [...this.#unsaved];
    if (changes.length === 0) return;
    if (this.#stored.size === 0) await target.ensure([createRowWarningTable(this.#place)], signal);
    const statements = changes.map(([key, warning]) => warningStatement(this.#place, key, warning));
    await target.transaction(statements, { signal, repeat: () => statements });
    for (const [key, warning] of changes) {
      if (warning === null) this.#stored.delete(key);
      else this.#stored.set(key, warning);
      if (this.#unsaved.get(key) === warning) this.#unsaved.delete(key);
    }
  }
}
