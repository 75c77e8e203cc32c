/** A snapshot is an LSN that every node has reached: earlier commits are at or below it, and later ones above. */
import { type Clock, TransientMap, yieldToEventLoop } from "@skein/base";
import { engineErrors } from "@skein/sql";
import type { PageStore } from "../latches/page-store.ts";
import type { Mesh, Procedure } from "../link/mesh.ts";

/** How long a version that was named stays readable. */
const namedVersionMs = 600_000;

export class Snapshots {
  readonly #clock: Clock;
  readonly #mesh: Mesh;
  readonly #pages: PageStore;
  readonly #lsns: Procedure<null, number>;
  readonly #floors: Procedure<null, number>;
  readonly #retain: Procedure<null, void>;
  readonly #open = new TransientMap<object, number>();
  /** Peers have been promised that this node reads nothing older. */
  #floor = 0;
  #nextRound: Promise<number> | undefined;

  constructor(clock: Clock, mesh: Mesh, pages: PageStore) {
    this.#pages = pages;
    this.#clock = clock;
    this.#mesh = mesh;
    this.#lsns = mesh.define("lsn", () => mesh.lsn);
    this.#floors = mesh.define("floor", () => this.#raiseFloor());
    this.#retain = mesh.define("retain", () => void this.#holdForAWhile());
  }

  get floor(): number {
    return this.#floor;
  }

  /** Older versions may have been purged before this node's first view. */
  enterView(): void {
    this.#raiseFloor();
  }

  /** Its versions are kept until `release`. Readers of one turn share a round trip. */
  async take(reader: object): Promise<number> {
    this.hold(reader, this.#mesh.lsn);
    for (;;) {
      const { cache } = await this.#pages.ready();
      if (this.#mesh.peers.length > 0) this.#nextRound ??= this.#agree();
      const snapshot = await (this.#nextRound ?? this.#mesh.lsn);
      // Only the recovery finds the LSN of a lost node's last commit.
      if (!cache.isRetired) return snapshot;
    }
  }

  hold(reader: object, snapshot: number): void {
    if (snapshot < this.#floor) throw engineErrors.snapshotTooOld();
    this.#open.set(reader, Math.min(snapshot, this.#open.get(reader) ?? Infinity));
  }

  release(reader: object): void {
    this.#open.delete(reader);
  }

  /** A snapshot that every member can read for a while. */
  async name(): Promise<number> {
    const reader = this.#holdForAWhile();
    await this.#retain.gather(null);
    return this.take(reader);
  }

  /** No node reads an older snapshot, now or later. */
  async horizon(): Promise<number> {
    return Math.min(this.#raiseFloor(), ...(await this.#floors.gather(null)));
  }

  #holdForAWhile(): object {
    const timer = this.#clock.timer(namedVersionMs, () => this.release(timer));
    this.hold(timer, this.#mesh.lsn);
    return timer;
  }

  #raiseFloor(): number {
    const oldest = [...this.#open.values()].reduce((a, b) => Math.min(a, b), this.#mesh.lsn);
    this.#floor = Math.max(this.#floor, oldest);
    return this.#floor;
  }

  async #agree(): Promise<number> {
    await yieldToEventLoop(this.#clock);
    this.#nextRound = undefined;
    const own = this.#mesh.lsn;
    const lsns = await this.#lsns.gather(null);
    const snapshot = Math.max(own, ...lsns);
    if (lsns.some((lsn) => lsn < snapshot)) await this.#lsns.gather(null);
    return snapshot;
  }
}
