/**
 * Who waits for whom. In a cycle the transaction with the least weight gives way, and among equals the one that would close it.
 *
 *   T1 ─key b→ T2 ─key c→ T3      detect(T3 ─key a→ T1): T1 → T2 → T3 → T1 is a cycle
 */
export interface WaitEdge {
  readonly txn: bigint;
  readonly waitFor: bigint;
  readonly keyHash: bigint;
  readonly key: Uint8Array;
  /** The work that is lost if the waiter gives way. Default 0. */
  readonly weight?: number;
}

export const entryOf = ({ txn, waitFor, key, keyHash }: WaitEdge) => ({ txn, wait_for_txn: waitFor, key, key_hash: keyHash });

export interface Deadlock {
  /** The hash and key of the lock that closes the cycle, which the victim holds. */
  readonly keyHash: bigint;
  readonly key: Uint8Array;
  /** All edges of the cycle; the last is the victim's. */
  readonly chain: readonly WaitEdge[];
}

interface HeldEdge extends WaitEdge {
  readonly untilMs: number;
  readonly giveWay: ((deadlock: Deadlock) => void) | undefined;
}

/** Edges expire, since their clients may be gone. */
const edgeLifeMs = 30_000;
export const edgesMax = 100_000;

export class WaitGraph {
  readonly #edges = new Map<bigint, HeldEdge[]>();
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** Adds the edge, or returns the cycle that it would close. `giveWay` is called if it becomes the victim of a later cycle. */
  detect(edge: WaitEdge, nowMs: number, giveWay?: (deadlock: Deadlock) => void): Deadlock | null {
    if (edge.txn === edge.waitFor) return null;
    for (let path = this.#path(edge.waitFor, edge.txn, nowMs); path !== null; path = this.#path(edge.waitFor, edge.txn, nowMs)) {
      const victim = path.reduce((lightest, each) => (weightOf(each) < weightOf(lightest) ? each : lightest));
      if (weightOf(edge) <= weightOf(victim)) return deadlockOf([...path, edge]);
      const after = path.indexOf(victim) + 1;
      this.remove(victim);
      victim.giveWay?.(deadlockOf([...path.slice(after), edge, ...path.slice(0, after)]));
    }
    this.remove(edge);
    if (this.#count >= edgesMax) this.#expire(nowMs);
    if (this.#count >= edgesMax) return null; // a deadlock then ends when its locks time out
    const edges = this.#edges.get(edge.txn) ?? [];
    edges.push({ ...edge, untilMs: nowMs + edgeLifeMs, giveWay });
    this.#edges.set(edge.txn, edges);
    this.#count++;
    return null;
  }

  remove({ txn, waitFor, keyHash }: Pick<WaitEdge, "txn" | "waitFor" | "keyHash">): void {
    this.#keep(txn, (edge) => edge.waitFor !== waitFor || edge.keyHash !== keyHash);
  }
  removeAll(txn: bigint): void {
    this.#keep(txn, () => false);
  }
  clear(): void {
    this.#edges.clear();
    this.#count = 0;
  }
  edges(): WaitEdge[] {
    return [...this.#edges.values()].flat();
  }

  #keep(txn: bigint, wanted: (edge: HeldEdge) => boolean): void {
    const edges = this.#edges.get(txn);
    if (edges === undefined) return;
    const kept = edges.filter(wanted);
    this.#count -= edges.length - kept.length;
    if (kept.length === 0) this.#edges.delete(txn);
    else this.#edges.set(txn, kept);
  }
  #expire(nowMs: number): void {
    for (const txn of Array.from(this.#edges.keys())) this.#keep(txn, ({ untilMs }) => untilMs > nowMs);
  }

  /** Edges that lead from a transaction to another one; the first found. */
  #path(from: bigint, to: bigint, nowMs: number): HeldEdge[] | null {
    const cameBy = new Map<bigint, HeldEdge | null>([[from, null]]);
    const queue = [from];
    for (let txn = queue.shift(); txn !== undefined; txn = queue.shift()) {
      for (const edge of this.#edges.get(txn) ?? []) {
        if (edge.untilMs <= nowMs || cameBy.has(edge.waitFor)) continue;
        cameBy.set(edge.waitFor, edge);
        if (edge.waitFor !== to) {
          queue.push(edge.waitFor);
          continue;
        }
        const path: HeldEdge[] = [];
        for (let step: HeldEdge | null | undefined = edge; step !== null && step !== undefined; step = cameBy.get(step.txn))
          path.unshift(step);
        return path;
      }
    }
    return null;
  }
}

const weightOf = ({ weight = 0 }: WaitEdge) => weight;

function deadlockOf(chain: readonly WaitEdge[]): Deadlock {
  const { keyHash, key } = chain.at(-2) as WaitEdge;
  return { keyHash, key, chain };
}
