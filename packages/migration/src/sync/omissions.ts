/**
 * The tables for which the task has left out a change, so that the target may hold the only copy of some rows. The filter or instruction
 * may be gone when that matters, so they are in the target before any checkpoint passes the change. A repair that finds every table equal
 * clears them there.
 */
import { Semaphore } from "@skein/base";
import { quoteTable } from "@skein/mysql";
import { droppedTables, isByFilter, type Omission, redefinedTables } from "../target/core/omission.ts";
import { countOmissions, createOmissionTable, listOmissions, type OmissionPlace, omissionStatement } from "../target/omission-store.ts";
import type { Target } from "../target/target.ts";
import type { PlaceName } from "./ddl/core/written-statement.ts";

type Cause = Omission["cause"];

/** Beyond it whole schemas are noted, as when an application keeps making tables with new names. */
const tablesMax = 10_000;
const causes: readonly Cause[] = ["filter", "inherited", "operator", "dropped"];

const keyOf = ({ table, cause }: Omission): string => `${cause} ${table}`;

type Store = Pick<Target, "query" | "ensure" | "transaction">;

export class Omissions {
  readonly #target: Store;
  readonly #place: OmissionPlace;
  /** One exchange with the target at a time, so that a list that was read never lacks what was written meanwhile. */
  readonly #turn = new Semaphore(1);
  #stored = new Map<string, Omission>();
  readonly #unsaved = new Map<string, Omission>();

  constructor(target: Store, place: OmissionPlace) {
    this.#target = target;
    this.#place = place;
  }

  causesOf({ schema, name }: PlaceName): Cause[] {
    return causes.filter((cause) => [name, ""].some((each) => this.#has({ table: quoteTable(schema, each), cause })));
  }

  /** Rows that a filter keeps also keep their children from a cascade. */
  get hasFiltered(): boolean {
    return [this.#stored, this.#unsaved].some((all) => all.values().some(isByFilter));
  }

  get dropped(): PlaceName[] {
    return droppedTables([...this.#stored.values(), ...this.#unsaved.values()]);
  }

  get redefined(): string[] {
    return redefinedTables([...this.#stored.values(), ...this.#unsaved.values()]);
  }

  note({ schema, name }: PlaceName, cause: Cause): void {
    const isFull = this.#stored.size + this.#unsaved.size >= tablesMax;
    this.#add({ table: quoteTable(schema, isFull ? "" : name), cause });
  }

  /** For row events, which come too often to be stored each time. No comparison clears a table while its rows are filtered. */
  noteFilteredRows(table: PlaceName): void {
    if (!this.causesOf(table).includes("filter")) this.note(table, "filter");
  }

  /** For the quoted names that a cutover has given a way back. In the target, they outlast a file that lacks them. */
  inherit(tables: readonly string[]): void {
    for (const table of tables) if (!this.#has({ table, cause: "inherited" })) this.#add({ table, cause: "inherited" });
  }

  async load(signal: AbortSignal): Promise<void> {
    using _turn = await this.#turn.acquire(signal);
    const stored = await listOmissions(this.#target, this.#place, signal);
    this.#stored = new Map(stored.map((omission) => [keyOf(omission), omission]));
  }

  /** Notices that they were cleared. Sends no query while there are none. */
  async refresh(signal: AbortSignal): Promise<void> {
    if (this.#stored.size > 0 && (await countOmissions(this.#target, this.#place, signal)) !== this.#stored.size) await this.load(signal);
  }

  /** Call before each checkpoint. */
  async save(signal: AbortSignal): Promise<void> {
    if (this.#unsaved.size === 0) return;
    using _turn = await this.#turn.acquire(signal);
    const unsaved = [...this.#unsaved];
    if (unsaved.length === 0) return;
    if (this.#stored.size === 0) await this.#target.ensure([createOmissionTable(this.#place)], signal);
    const statements = unsaved.map(([, omission]) => omissionStatement(this.#place, omission));
    await this.#target.transaction(statements, { signal, repeat: () => statements });
    for (const [key, omission] of unsaved) {
      this.#stored.set(key, omission);
      if (this.#unsaved.get(key) === omission) this.#unsaved.delete(key);
    }
  }

  #add(omission: Omission): void {
    this.#unsaved.set(keyOf(omission), omission);
  }

  #has(omission: Omission): boolean {
    const key = keyOf(omission);
    return this.#stored.has(key) || this.#unsaved.has(key);
  }
}
