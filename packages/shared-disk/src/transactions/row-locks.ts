/**
 * Row locks without a lock server. A key is locked under the exclusive latch of its leaf, and a node tells a peer of its locks before
 * granting it any latch. So whoever has a leaf knows all the locks on it, and a crash loses only those of the node that crashed.
 */
import { type Clock, RangeSet, rangeOfKey, type TextRange, TransientMap, unlessAborted } from "@skein/base";
import { engineErrors } from "@skein/sql";
import type { Mesh, Procedure } from "../link/mesh.ts";
import { nodesMax } from "../tree/space.ts";

export interface Owner {
  readonly id: number;
  sessionId?: number | undefined;
  readonly keys: string[];
  /** Written under the lock of their row. Only range locks conflict with them, so no peer is told. */
  readonly entries: string[];
  /** The keys and entries, as far as the range locks of others have needed them. */
  sorted?: { readonly set: RangeSet; keyCount: number; entryCount: number };
  /** The locks that it holds or wants. */
  weight: number;
  /** By seqno: how many of the keys that peer knows. */
  readonly told: number[];
  waitsFor: number | null;
  waitsSinceMs: number;
  isAwaitedByPeer: boolean;
  isOver: boolean;
}

export interface Wait {
  /** By the monotonic clock. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
}

type Edge = [waiter: number, { readonly holder: number | null; readonly weight: number }];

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
  /** By the id of the awaited owner. */
  readonly #sleepers = new Map<number, Set<() => void>>();
  readonly #clock: Clock;
  readonly #mesh: Mesh;
  readonly #locked: Procedure<[id: number, keys: string[]], void>;
  readonly #released: Procedure<number, void>;
  readonly #awaited: Procedure<number, void>;
  readonly #waits: Procedure<null, Edge[]>;
  #ownerCount = 0;

  constructor(clock: Clock, mesh: Mesh) {
    this.#clock = clock;
    this.#mesh = mesh;
    this.#locked = mesh.define("locked", ([id, keys]: [number, string[]]) => {
      const owner = this.#foreign.get(id) ?? newOwner(id);
      this.#foreign.set(id, owner);
      for (const key of keys) this.#hold(owner, key);
    });
    this.#released = mesh.define("released", (id: number) => {
      this.#drop(this.#foreign.get(id));
      this.wake(id);
    });
    this.#awaited = mesh.define("awaited", (id: number) => {
      const owner = this.local.get(id);
      if (owner !== undefined) owner.isAwaitedByPeer = true;
    });
    this.#waits = mesh.define("waits", () => this.#localWaits());
  }

  newOwner(): Owner {
    return newOwner(++this.#ownerCount * nodesMax + this.#mesh.seqno);
  }

  /** Owners that begin here from now on have greater ids. */
  get lastId(): number {
    return this.#ownerCount * nodesMax + this.#mesh.seqno;
  }

  /** Call before it asks for locks. */
  enlist(owner: Owner, lockCount: number): void {
    if (owner.isOver) throw engineErrors.transactionLost("it has ended");
    this.local.set(owner.id, owner);
    owner.weight += lockCount;
  }

  /** An owner on this node that has locked or written a key in the ranges. */
  holderIn(ranges: readonly TextRange[], except: number): number | undefined {
    return this.local.values().find((owner) => owner.id !== except && !owner.isOver && sortedKeys(owner).meets(ranges))?.id;
  }

  holds(owner: Owner, key: string): boolean {
    return this.#holders[this.#mesh.seqno]?.get(key) === owner;
  }

  /** Takes the keys in order, up to one that is held by another owner, which it returns. The caller has the latches of their leaves. */
  take(owner: Owner, keys: readonly string[]): Owner | undefined {
    this.enlist(owner, 0);
    for (const key of keys) {
      const holder = this.#holders.find((held) => held?.get(key) !== undefined)?.get(key);
      if (holder === undefined) {
        this.#hold(owner, key);
        this.counts.granted++;
      } else if (holder !== owner && !this.holds(owner, key)) return holder;
    }
    return undefined;
  }

  async waitFor(owner: Owner, holder: number, isInTheWay: () => boolean | Promise<boolean>, { deadlineMs, signal }: Wait): Promise<void> {
    if (nodeOf(holder) !== this.#mesh.seqno) this.#awaited.tell(nodeOf(holder), holder);
    owner.waitsFor = holder;
    owner.waitsSinceMs = this.#clock.monotonicMs();
    this.counts.waits++;
    try {
      for (let checkMs = deadlockCheckMsMin; await isInTheWay(); checkMs = Math.min(2 * checkMs, deadlockCheckMsMax)) {
        const leftMs = deadlineMs - this.#clock.monotonicMs();
        if (leftMs > 0) await this.#sleep(holder, Math.min(leftMs, checkMs), signal);
        if (!(await isInTheWay())) return;
        // The round trip also brings in a release that was on its way.
        const waits = await unlessAborted(this.#waits.gather(null), signal);
        if (!(await isInTheWay()) || this.local.get(holder)?.isOver) continue;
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
    for (const owner of this.#foreign.values()) if (nodeOf(owner.id) === seqno) this.#drop(owner);
    for (const { told } of this.local.values()) told[seqno] = 0;
  }

  isHolding(owner: Owner): boolean {
    return (this.local.get(owner.id) ?? this.#foreign.get(owner.id)) === owner;
  }

  wake(holder: number): void {
    for (const wake of this.#sleepers.get(holder) ?? []) wake();
  }

  #localWaits(): Edge[] {
    return [...this.local.values()]
      .filter(({ waitsFor }) => waitsFor !== null)
      .map(({ id, waitsFor, weight }) => [id, { holder: waitsFor, weight }]);
  }

  async #sleep(holder: number, ms: number, signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.timer(ms, resolve);
    const sleepers = this.#sleepers.get(holder) ?? new Set();
    this.#sleepers.set(holder, sleepers.add(resolve));
    try {
      await unlessAborted(promise, signal);
    } finally {
      timer.cancel();
      sleepers.delete(resolve);
      if (sleepers.size === 0) this.#sleepers.delete(holder);
    }
  }

  #hold(owner: Owner, key: string): void {
    this.#holders[nodeOf(owner.id)] ??= new TransientMap();
    this.#holders[nodeOf(owner.id)]?.set(key, owner);
    owner.keys.push(key);
  }

  #drop(owner: Owner | undefined): void {
    if (owner === undefined) return;
    for (const key of owner.keys) this.#holders[nodeOf(owner.id)]?.delete(key);
    this.local.delete(owner.id);
    this.#foreign.delete(owner.id);
    this.wake(owner.id);
  }
}

export const nodeOf = (id: number): number => id % nodesMax;
const newOwner = (id: number): Owner => ({
  id,
  keys: [],
  told: [],
  entries: [],
  weight: 0,
  waitsFor: null,
  waitsSinceMs: 0,
  isAwaitedByPeer: false,
  isOver: false,
});

function sortedKeys(owner: Owner): RangeSet {
  const sorted = (owner.sorted ??= { set: new RangeSet(), keyCount: 0, entryCount: 0 });
  sorted.set.add([...owner.keys.slice(sorted.keyCount), ...owner.entries.slice(sorted.entryCount)].map(rangeOfKey));
  sorted.keyCount = owner.keys.length;
  sorted.entryCount = owner.entries.length;
  return sorted.set;
}

/** All members of a cycle see it. The one with the least weight gives way, and among equals the one with the highest id. */
function isVictim(id: number, waits: ReadonlyMap<number, Edge[1]>): boolean {
  const { holder, weight } = waits.get(id) as Edge[1];
  let next = holder;
  for (let step = 0; step < waits.size && next !== null && next !== id; step++) {
    const other = waits.get(next);
    if (other === undefined || other.weight < weight || (other.weight === weight && next > id)) return false;
    next = other.holder;
  }
  return next === id;
}
