/**
 * Every node knows all range locks, so a writer asks nobody. A transaction that wants one sends a claim to all nodes. Each looks for a
 * conflict with the keys that its own transactions have locked, and stops new ones until the claim is held or withdrawn. Claims are ordered
 * among themselves by the member with the lowest seqno.
 */
import { type QueuedRequest, RangeLocks, type RangeMode, type RangeRequest, type Rival, rangeOfKey, type TextRange } from "@skein/base";
import { engineErrors } from "@skein/sql";
import type { Mesh, Procedure } from "../link/mesh.ts";
import { nodeOf, type Owner, type RowLocks, type Wait } from "./row-locks.ts";

interface Claim extends RangeRequest<number> {
  /** It is about to be granted, and so stops all writers. Otherwise it only has a place in the queue. */
  readonly isFirm: boolean;
}

interface Place extends Claim, QueuedRequest<number> {
  /** The last transaction that had begun on this node when the claim arrived. */
  readonly lastId: number;
}

interface Verdict {
  readonly blocker: number | null;
  readonly rivals: readonly Rival<number>[];
}

/** The sender looks for a row in each. One that is missed costs a deadlock instead of a wait. */
const rivalsMax = 64;

export class RangeClaims {
  readonly #mesh: Mesh;
  readonly #locks: RowLocks;
  readonly #table = new RangeLocks<number>();
  /** A transaction has one at a time. */
  readonly #claims = new Map<number, Place>();
  /** What each transaction holds, to tell a node that joins. */
  readonly #held = new Map<number, RangeRequest<number>[]>();
  readonly #claim: Procedure<Claim, Verdict>;
  readonly #hold: Procedure<RangeRequest<number>, void>;
  readonly #withdraw: Procedure<number, void>;
  readonly #release: Procedure<number, void>;

  constructor(mesh: Mesh, locks: RowLocks) {
    this.#mesh = mesh;
    this.#locks = locks;
    this.#claim = mesh.define("claimRanges", (claim: Claim) => this.#judge(claim));
    this.#withdraw = mesh.define("withdrawRanges", (id: number) => this.#dequeue(id));
    this.#release = mesh.define("releaseRanges", (id: number) => this.#forget(id));
    this.#hold = mesh.define("holdRanges", (request: RangeRequest<number>) => {
      const held = this.#held.get(request.owner) ?? [];
      if (nodeOf(request.owner) === mesh.seqno) held.push(request);
      this.#held.set(request.owner, held);
      this.#table.hold(request.owner, request.mode as RangeMode, request.ranges);
    });
  }

  /** One call at a time for each owner. */
  async lock(
    owner: Owner,
    mode: RangeMode,
    ranges: readonly TextRange[],
    hasRow: (range: TextRange) => Promise<boolean>,
    wait: Wait,
  ): Promise<void> {
    const request = { owner: owner.id, mode, ranges };
    const ask = async (isFirm: boolean) => {
      const claim = { ...request, isFirm };
      const verdicts = [this.#judge(claim), ...(await this.#claim.gather(claim))];
      for (const { blocker } of verdicts) if (blocker !== null) return blocker;
      for (const rival of verdicts.flatMap(({ rivals }) => rivals)) if (await hasRow(rival.overlap)) return rival.owner;
      return null;
    };
    this.#locks.enlist(owner, ranges.length);
    try {
      for (;;) {
        const { peers } = this.#mesh;
        const blocker = await ask(true);
        if (owner.isOver) throw engineErrors.transactionLost("it has ended");
        if (blocker !== null) await this.#locks.waitFor(owner, blocker, async () => (await ask(false)) === blocker, wait);
        else if (peers === this.#mesh.peers) return this.#tellAll(this.#hold, request);
      }
    } finally {
      this.#tellAll(this.#withdraw, owner.id);
    }
  }

  /** The transaction whose range keeps this one from locking or writing the keys. */
  blockerOf(owner: Owner, keys: readonly string[]): number | undefined {
    if (this.#table.isEmpty) return undefined;
    const request = this.#writeRequest(owner, keys);
    return (this.#table.rivals(request).next().value ?? this.#table.ahead(request))?.owner;
  }

  /** Returns when no range is in the way of the keys. Until the caller disposes of the result, later range locks wait behind them. */
  async queue(owner: Owner, keys: readonly string[], wait: Wait): Promise<Disposable> {
    using place = new DisposableStack();
    this.#locks.enlist(owner, 0);
    this.#tellAll(this.#claim, { ...this.#writeRequest(owner, keys), isFirm: false });
    place.defer(() => this.#tellAll(this.#withdraw, owner.id));
    for (let id = this.blockerOf(owner, keys); id !== undefined; id = this.blockerOf(owner, keys))
      await this.#locks.waitFor(owner, id, () => this.blockerOf(owner, keys) === id, wait);
    return place.move();
  }

  release({ id }: Owner): void {
    if (this.#held.has(id)) this.#tellAll(this.#release, id);
  }

  /** Call before a new view begins to serve. */
  enterView(members: readonly number[]): void {
    for (const id of [...this.#held.keys(), ...this.#claims.keys()]) if (!members.includes(nodeOf(id))) this.#forget(id);
    for (const request of [...this.#held.values()].flat()) for (const peer of this.#mesh.peers) this.#hold.tell(peer, request);
  }

  #writeRequest(owner: Owner, keys: readonly string[]): RangeRequest<number> {
    return { owner: owner.id, mode: "write", ranges: keys.filter((key) => !this.#locks.holds(owner, key)).map(rangeOfKey) };
  }

  #judge(claim: Claim): Verdict {
    const { seqno, peers } = this.#mesh;
    const isArbiter = peers.every((peer) => seqno < peer);
    const isHome = nodeOf(claim.owner) === seqno;
    const earlier = this.#claims.get(claim.owner);
    const waiters = this.#table.waiters(claim).map(({ owner }) => this.#claims.get(owner) as Place);
    const ahead = waiters.find(({ isFirm, lastId }) => (isFirm ? isArbiter : isHome && claim.owner > lastId));
    const blocker = claim.mode === "write" ? null : (ahead?.owner ?? this.#locks.holderIn(claim.ranges, claim.owner) ?? null);
    const isFirm = claim.isFirm && blocker === null;
    const lastId = earlier?.lastId ?? this.#locks.lastId;
    const queued = { ...claim, isFirm, lastId, precedes: (other: number) => isFirm || other > lastId };
    if (earlier !== undefined) this.#table.dequeue(earlier);
    this.#claims.set(claim.owner, queued);
    this.#table.enqueue(queued);
    if (earlier?.isFirm === true) this.#locks.wake(claim.owner);
    return { blocker, rivals: isArbiter && claim.mode !== "write" ? this.#table.rivals(claim).take(rivalsMax).toArray() : [] };
  }

  #dequeue(id: number): void {
    const claim = this.#claims.get(id);
    if (claim !== undefined) this.#table.dequeue(claim);
    this.#claims.delete(id);
    this.#locks.wake(id);
  }

  #forget(id: number): void {
    this.#held.delete(id);
    this.#table.release(id);
    this.#dequeue(id);
  }

  #tellAll<Request>(procedure: Procedure<Request, unknown>, request: Request): void {
    for (const seqno of [this.#mesh.seqno, ...this.#mesh.peers]) procedure.tell(seqno, request);
  }
}
