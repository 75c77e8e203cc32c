/**
 * Row locks without a lock server. A key is locked under the exclusive latch of its leaf, and a node tells a peer of its locks before
 * granting it any latch. So whoever has a leaf knows all the locks on it, and a crash loses only those of the node that crashed.
 */
import type { Clock } from "@skein/base";
import { TransientMap, unlessAborted } from "@skein/base";
import { engineErrors } from "@skein/sql";
import type { Mesh, Procedure } from "../link/mesh.ts";
import { nodesMax } from "../tree/space.ts";

export interface Owner {
  readonly id: number;
  sessionId?: number | undefined;
  readonly keys: string[];
  /** By seqno: how many of the keys that peer knows. */
  readonly told: number[];
  readonly waiters: Set<() => void>;
  waitsFor: number | null;
  waitsSinceMs: number;
  isAwaitedByPeer: boolean;
  isOver: boolean;
}

type Wait = [waiter: number, holder: number | null];

const deadlockCheckMsMin = 20;
const deadlockCheckMsMax = 1000;

export class RowLocks {
  /** This node's owners that hold or await locks. */
  readonly local = new TransientMap<number, Owner>();
  /** Since this node started. */
  readonly counts = { granted: 0, waits: 0, deadlocks: 0 };
  readonly #foreign = new TransientMap<number, Owner>();
  /** By seqno, since news from different peers may arrive in any order. */
  readonly #holders: TransientMap<string, Owner>[] = [];
  readonly #clock: Clock;
  readonly #mesh: Mesh;
  readonly #locked: Procedure<[id: number, keys: string[]], void>;
  readonly #released: Procedure<number, void>;
  readonly #awaited: Procedure<number, void>;
  readonly #waits: Procedure<null, Wait[]>;
  #ownerCount = 0;

  constructor(clock: Clock, mesh: Mesh) {
    this.#clock = clock;
    this.#mesh = mesh;
    this.#locked = mesh.define("locked", ([id, keys]: [number, string[]]) => {
      const owner = this.#foreign.get(id) ?? newOwner(id);
      this.#foreign.set(id, owner);
      for (const key of keys) this.#hold(owner, key);
    });
    this.#released = mesh.define("released", (id: number) => this.#drop(this.#foreign.get(id)));
    this.#awaited = mesh.define("awaited", (id: number) => {
      const owner = this.local.get(id);
      if (owner !== undefined) owner.isAwaitedByPeer = true;
    });
    this.#waits = mesh.define("waits", () => this.#localWaits());
  }

  newOwner(): Owner {
    return newOwner(++this.#ownerCount * nodesMax + this.#mesh.seqno);
  }

  holds(owner: Owner, key: string): boolean {
    return this.#holders[this.#mesh.seqno]?.get(key) === owner;
  }

  /** Takes the keys in order, up to one that is held by another owner, which it returns. The caller has the latches of their leaves. */
  take(owner: Owner, keys: readonly string[]): Owner | undefined {
    if (owner.isOver) throw engineErrors.transactionLost("it has ended");
    this.local.set(owner.id, owner);
    for (const key of keys) {
      const holder = this.#holders.find((held) => held?.get(key) !== undefined)?.get(key);
      if (holder === undefined) {
        this.#hold(owner, key);
        this.counts.granted++;
      } else if (holder !== owner && !this.holds(owner, key)) return holder;
    }
    return undefined;
  }

  async waitFor(owner: Owner, holder: Owner, deadlineMs: number, signal: AbortSignal | undefined): Promise<void> {
    const isForeign = this.#foreign.get(holder.id) !== undefined;
    if (isForeign) this.#awaited.tell(nodeOf(holder), holder.id);
    owner.waitsFor = holder.id;
    owner.waitsSinceMs = this.#clock.monotonicMs();
    this.counts.waits++;
    try {
      for (let checkMs = deadlockCheckMsMin; this.#isHolding(holder); checkMs = Math.min(2 * checkMs, deadlockCheckMsMax)) {
        const leftMs = deadlineMs - this.#clock.monotonicMs();
        if (leftMs > 0) await this.#sleep(holder, Math.min(leftMs, checkMs), signal);
        if (!this.#isHolding(holder)) return;
        // The round trip also brings in a release that was on its way.
        const waits = await unlessAborted(this.#waits.gather(null), signal);
        if (!this.#isHolding(holder) || holder.isOver) continue;
        if (leftMs <= 0) throw engineErrors.lockWaitTimeout();
        if (!isVictim(owner.id, new Map([...waits.flat(), ...this.#localWaits()]))) continue;
        this.counts.deadlocks++;
        throw engineErrors.deadlock();
      }
    } finally {
      owner.waitsFor = null;
    }
  }

  release(owner: Owner): void {
    if (owner.isOver) return;
    owner.isOver = true;
    // A waiting peer gets a head start, or local waiters would always win.
    if (owner.isAwaitedByPeer) return void this.#released.gather(owner.id).then(() => this.#drop(owner));
    for (const peer of this.#mesh.peers) if (owner.told[peer]) this.#released.tell(peer, owner.id);
    this.#drop(owner);
  }

  announce(peer: number): void {
    for (const { id, keys, told, isOver } of this.local.values()) {
      if (isOver || keys.length === (told[peer] ?? 0)) continue;
      this.#locked.tell(peer, [id, keys.slice(told[peer])]);
      told[peer] = keys.length;
    }
  }

  forgetNode(seqno: number): void {
    for (const owner of this.#foreign.values()) if (nodeOf(owner) === seqno) this.#drop(owner);
    for (const { told } of this.local.values()) told[seqno] = 0;
  }

  #isHolding(owner: Owner): boolean {
    return (this.local.get(owner.id) ?? this.#foreign.get(owner.id)) === owner;
  }

  #localWaits(): Wait[] {
    return [...this.local.values()].filter(({ waitsFor }) => waitsFor !== null).map(({ id, waitsFor }) => [id, waitsFor]);
  }

  async #sleep(holder: Owner, ms: number, signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.timer(ms, resolve);
    holder.waiters.add(resolve);
    try {
      await unlessAborted(promise, signal);
    } finally {
      timer.cancel();
      holder.waiters.delete(resolve);
    }
  }

  #hold(owner: Owner, key: string): void {
    this.#holders[nodeOf(owner)] ??= new TransientMap();
    this.#holders[nodeOf(owner)]?.set(key, owner);
    owner.keys.push(key);
  }

  #drop(owner: Owner | undefined): void {
    if (owner === undefined) return;
    for (const key of owner.keys) this.#holders[nodeOf(owner)]?.delete(key);
    this.local.delete(owner.id);
    this.#foreign.delete(owner.id);
    for (const wake of owner.waiters) wake();
  }
}

const nodeOf = ({ id }: Owner): number => id % nodesMax;
const newOwner = (id: number): Owner => ({
  id,
  keys: [],
  told: [],
  waiters: new Set(),
  waitsFor: null,
  waitsSinceMs: 0,
  isAwaitedByPeer: false,
  isOver: false,
});

/** All members of a cycle see it, and the one with the highest id gives way. */
function isVictim(id: number, waits: ReadonlyMap<number, number | null>): boolean {
  let next = waits.get(id) ?? Infinity;
  for (let step = 0; step < waits.size && next < id; step++) next = waits.get(next) ?? Infinity;
  return next === id;
}
