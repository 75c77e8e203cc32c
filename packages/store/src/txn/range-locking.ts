/**
 * Range locks, which Skein adds to TiKV's protocol. They live in the leader's memory, so a key that nobody has locked this way costs a
 * writer nothing. They may be lost, with the lead or when they are not renewed. Every answer therefore has a token that changes if they may
 * have been. The holder compares it once it has its commit timestamp, and after a loss locks again, on condition that nothing has changed.
 */
import {
  type Clock,
  copyBytes,
  isInRange,
  keyText,
  type QueuedRequest,
  RangeLocks,
  type RangeRequest,
  RangeSet,
  rangeOfKey,
  type TextRange,
  type Timer,
  TransientMap,
} from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import { decodeKey, encodeKey } from "@skein/kvproto/keys";
import type { EngineReader, KeyRange } from "../engine/engine.ts";
import { type RegionContext, type RegionDescription, RegionError, type RegionKv, type RegionSnapshot } from "../region-kv.ts";
import type { ConcurrencyManager } from "./concurrency.ts";
import { abort, type KeyError, type KeyState, lockedError } from "./core/key-state.ts";
import { isVersionKey, keyOfVersion, maxTs, timestampOf } from "./core/keys.ts";
import { newerError } from "./core/read.ts";
import { decodeWrite } from "./core/records.ts";
import { type Answer, type KeyCommands, keysOf } from "./key-commands.ts";
import { type Blocked, hashOf, type LockWaits, type Tried, type WaitOptions } from "./lock-wait.ts";
import { invalidTimestamp, type Present } from "./present.ts";
import { encodedRange, endsBeyond } from "./ranges.ts";
import { lockOf } from "./reader.ts";
import { scan, scanLocks } from "./scan.ts";
import { checkInRegion, type Scheduler } from "./scheduler.ts";

export interface RangeLockingOptions {
  readonly kv: RegionKv;
  readonly clock: Clock;
  readonly concurrency: ConcurrencyManager;
  readonly present: Present;
  readonly scheduler: Scheduler;
  readonly waits: LockWaits;
}

/** A request's place in the queue. A client waits in many short calls, and keeps it from one to the next. */
interface Place extends QueuedRequest<bigint> {
  /** Somebody has passed it since it last looked for locks. */
  isPassed: boolean;
  /** Set between two calls. */
  expiry: Timer | null;
}

interface Dependents {
  readonly txn: bigint;
  readonly lockedKey: Uint8Array;
  readonly keys: readonly TextRange[];
}

type Locked = Answer<kvrpcpb.LockRangesResponse>;

/** The locks of a client that has died end after this time. */
const leaseMs = 20_000;
const nextCallMsMax = 500;
/** Clients that do not know range locks must not take them for expired. */
const shownTtlMs = 7 * 24 * 3_600_000;
/** Those of a region whose lead has moved are never released. Forgetting one only makes its commit wait instead of the range lock. */
const dependentsMax = 10_000;
const afterAllKeys = "\u0100";

export class RangeLocking {
  readonly #commands: KeyCommands;
  readonly #options: RangeLockingOptions;
  readonly #table = new RangeLocks<bigint>();
  readonly #leases = new Map<bigint, { readonly serial: number; expiry: Timer }>();
  readonly #places = new Set<Place>();
  /** By the name of the locked key that they depend on, oldest first. */
  readonly #dependents = new TransientMap<string, Dependents>();
  #leaseCount = 0;

  constructor(commands: KeyCommands, options: RangeLockingOptions) {
    this.#commands = commands;
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#table.isEmpty;
  }

  /** Whether anybody holds a range lock in the region. */
  isUsedIn({ startKey: start, endKey: end }: RegionDescription): boolean {
    return !this.isIdle && this.#table.rivals({ owner: 0n, mode: "write", ranges: [textOf({ start, end })] }).next().done !== true;
  }

  /** Call under the latches of keys that a transaction is about to lock or write. Null if it may. */
  admit(startTs: bigint, states: readonly KeyState[], waitOptions: WaitOptions): Blocked | null {
    if (states.length === 0) return null;
    const request = { owner: startTs, mode: "write", ranges: states.map(({ name }) => rangeOfKey(name)) } as const;
    const rival = this.#table.rivals(request).next().value;
    const ahead = rival === undefined ? this.#table.ahead(request) : undefined;
    const txn = (rival ?? ahead)?.owner;
    if (txn === undefined) {
      this.#pass(request);
      return null;
    }
    const { userKey } = states.find(({ name }) => rival === undefined || name === rival.overlap.start) as KeyState;
    const place = this.#enter(request);
    const blocked = this.#waitFor(txn, ahead, userKey, waitOptions);
    if (blocked.waiting === null) this.#leave(place, waitOptions);
    else void blocked.waiting.then(({ kind }) => (kind === "deadlock" ? this.#remove(place) : this.#leave(place, waitOptions)));
    return blocked;
  }

  /** Range locks on the keys will wait for the lock of `locked`. */
  noteDependents(txn: bigint, locked: KeyState, keys: readonly Uint8Array[]): void {
    const ranges = keys.map((key) => rangeOfKey(keyText(encodeKey(key))));
    this.#dependents.set(locked.name, { txn, lockedKey: copyBytes(locked.userKey), keys: ranges });
    for (const [name] of this.#dependents) {
      if (this.#dependents.size <= dependentsMax) break;
      this.#dependents.delete(name);
    }
  }

  keysReleased(keys: readonly Uint8Array[]): void {
    if (this.#dependents.size > 0) for (const key of keys) this.#dependents.delete(keyText(key));
  }

  /** For a writer that has failed for another reason, and will not come back. */
  withdraw(startTs: bigint): null {
    for (const place of this.#places) if (place.owner === startTs && place.expiry !== null) this.#remove(place);
    return null;
  }

  async lock(request: kvrpcpb.LockRangesRequest, context: RegionContext): Promise<Locked> {
    const { kv, concurrency, present, waits } = this.#options;
    const { start_version: startTs, current_ts: currentTs } = request;
    if (request.release) this.#release(startTs);
    // Whatever is written here after the locks are gone must commit later than their holder.
    if (concurrency.isBeyond(currentTs)) await present.learn(currentTs);
    if (!concurrency.observe(currentTs)) return { error: invalidTimestamp(currentTs) };
    if (request.ranges.length === 0) {
      using snapshot = await kv.snapshot(context);
      return this.#leases.has(startTs) ? { token: this.#renew(startTs, snapshot) } : {};
    }
    const ranges = request.ranges.map(({ start_key, end_key }) => textOf(encodedRange(start_key, end_key)));
    if (ranges.some(({ start, end }) => start >= end)) return { error: abort("a range to lock is empty") };
    const waitOptions = waits.optionsOf(request, request.wait_left_ms || -1, context.signal);
    const place = this.#enter({ owner: startTs, mode: request.exclusive ? "exclusive" : "shared", ranges });
    try {
      const answer = await waits.retry(
        () => this.#tryLock(request, place, waitOptions, context),
        (error) => ({ error }),
      );
      if (answer.error?.locked) this.#leave(place, waitOptions);
      else this.#remove(place);
      return answer;
    } catch (error) {
      this.#remove(place);
      throw error;
    }
  }

  async #tryLock(
    request: kvrpcpb.LockRangesRequest,
    place: Place,
    waitOptions: WaitOptions,
    context: RegionContext,
  ): Promise<Tried<Locked>> {
    const { kv, scheduler } = this.#options;
    const firstKey = (request.ranges[0] as kvrpcpb.LockedRange).start_key;
    for (;;) {
      context.signal?.throwIfAborted();
      const ahead = this.#table.ahead(place);
      if (ahead !== undefined) return refusal(this.#waitFor(ahead.owner, ahead, firstKey, waitOptions));
      // Writes that were admitted before now are in the snapshot, and later ones set the flag.
      place.isPassed = false;
      await scheduler.drained(place.ranges);
      using snapshot = await kv.snapshot(context);
      const ranges = place.ranges.map((range) => within(snapshot.region, range));
      const rival = await this.#rivalWithRow(place, snapshot.reader);
      if (rival !== undefined) {
        if (this.#leases.has(rival)) return refusal(this.#waitFor(rival, undefined, firstKey, waitOptions));
        continue;
      }
      const lockedKey = (await firstLockedKey(snapshot.reader, ranges, place.owner)) ?? this.#lockWithDependentsIn(place, snapshot);
      if (lockedKey !== undefined) {
        const blocked = await this.#waitForKey(lockedKey, waitOptions, context);
        if (blocked !== null) return refusal(blocked);
        continue;
      }
      for (const [at, { unchanged_since: sinceTs }] of request.ranges.entries()) {
        const error = sinceTs === 0n ? null : await firstChange(snapshot.reader, ranges[at] as KeyRange, sinceTs);
        if (error !== null) return { answer: { error }, waiting: null };
      }
      if (!this.#places.has(place)) return { answer: { error: abort("the transaction has ended") }, waiting: null };
      if (place.isPassed) continue;
      this.#table.hold(place.owner, request.exclusive ? "exclusive" : "shared", place.ranges);
      this.#pass(place);
      return { answer: { token: this.#renew(place.owner, snapshot) }, waiting: null };
    }
  }

  async #rivalWithRow(request: RangeRequest<bigint>, reader: EngineReader): Promise<bigint | undefined> {
    const options = { ts: maxTs, ignoreLocks: true, mustBeNewest: false, bypass: [], committed: [], bytesMax: Infinity };
    for (const { owner, overlap } of this.#table.rivals(request).toArray()) {
      const rows = await scan(reader, { ...options, range: bytesOf(overlap), limit: 1, keysOnly: true, reverse: false });
      if (Array.isArray(rows) && rows.length > 0) return owner;
    }
    return undefined;
  }

  #lockWithDependentsIn({ owner, ranges }: Place, { region, reader }: RegionSnapshot): Uint8Array | undefined {
    const wanted = new RangeSet(ranges);
    for (const { txn, lockedKey, keys } of this.#dependents.values()) {
      // One that the owner has locked already has to wait for the owner.
      const isStopped = (range: TextRange) =>
        this.#table.rivals({ owner: txn, mode: "write", ranges: [range] }).some((each) => each.owner === owner);
      if (txn === owner || wanted.overlaps(keys).every(isStopped)) continue;
      const key = encodeKey(lockedKey);
      if (isInRange(key, region.startKey, region.endKey) && lockOf(reader, key)?.startTs === txn) return lockedKey;
    }
    return undefined;
  }

  /** Null if the lock is gone. The latch keeps it from being released before the wait has begun. */
  #waitForKey(userKey: Uint8Array, waitOptions: WaitOptions, context: RegionContext): Promise<Blocked | null> {
    return this.#commands.run(context, keysOf([userKey]), (_, states) => {
      const state = states[0] as KeyState;
      if (state.lock === null || state.lock.startTs === waitOptions.txn) return null;
      const awaited = { waitFor: state.lock.startTs, key: userKey, keyHash: hashOf(state.key) };
      return { error: lockedError(state, state.lock), waiting: this.#options.waits.begin(state.key, awaited, waitOptions) };
    });
  }

  /** Waits for a transaction's range locks, or for its request in the queue. */
  #waitFor(txn: bigint, request: RangeRequest<bigint> | undefined, key: Uint8Array, waitOptions: WaitOptions): Blocked {
    const line = lineOf(request === undefined ? String(txn) : nameOf(request));
    return {
      error: { locked: { key, primary_lock: key, lock_version: txn, lock_ttl: shownTtlMs, lock_type: "PessimisticLock", is_range: true } },
      waiting: this.#options.waits.begin(line, { waitFor: txn, key, keyHash: hashOf(key) }, waitOptions),
    };
  }

  #enter(request: RangeRequest<bigint>): Place {
    const earlier = this.#keptPlace(request);
    if (earlier !== undefined) {
      earlier.expiry?.cancel();
      this.#places.delete(earlier);
      this.#table.dequeue(earlier);
    }
    // Every transaction that holds a lock here has shown its timestamp to this store.
    const arrivalTs = this.#options.concurrency.maxTs;
    const place = {
      ...request,
      precedes: earlier?.precedes ?? ((other) => other > arrivalTs),
      isPassed: false,
      expiry: null,
    } satisfies Place;
    this.#places.add(place);
    this.#table.enqueue(place);
    return place;
  }

  #keptPlace(request: RangeRequest<bigint>): Place | undefined {
    return this.#places
      .values()
      .find((place) => place.owner === request.owner && place.expiry !== null && nameOf(place) === nameOf(request));
  }

  #leave(place: Place, { clientDeadlineMs }: WaitOptions): void {
    const { clock } = this.#options;
    const leftMs = Math.min(clientDeadlineMs - clock.monotonicMs(), nextCallMsMax);
    if (leftMs > 0) place.expiry = clock.timer(leftMs, () => this.#remove(place));
    else this.#remove(place);
  }

  #remove(place: Place | undefined): void {
    if (place === undefined || !this.#places.delete(place)) return;
    place.expiry?.cancel();
    this.#table.dequeue(place);
    this.#options.waits.released([lineOf(nameOf(place))]);
  }

  #pass(request: RangeRequest<bigint>): void {
    for (const waiter of this.#table.waiters(request)) (waiter as Place).isPassed = true;
    this.#remove(this.#keptPlace(request));
  }

  #renew(txn: bigint, { region, term }: RegionSnapshot): string {
    const { serial, expiry } = this.#leases.get(txn) ?? { serial: ++this.#leaseCount };
    expiry?.cancel();
    this.#leases.set(txn, { serial, expiry: this.#options.clock.timer(leaseMs, () => this.#release(txn)) });
    return `${region.id} ${region.version} ${term} ${serial}`;
  }

  #release(txn: bigint): void {
    this.#leases.get(txn)?.expiry.cancel();
    this.#leases.delete(txn);
    this.#table.release(txn);
    for (const place of this.#places) if (place.owner === txn) this.#remove(place);
    this.#options.waits.released([lineOf(String(txn))]);
  }
}

const refusal = ({ error, waiting }: Blocked): Tried<Locked> => ({ answer: { error }, waiting });
const nameOf = ({ owner, mode, ranges }: RangeRequest<bigint>) => `${owner} ${mode} ${ranges[0]?.start}`;
/** No encoded key ends with this character. */
const lineOf = (name: string): Uint8Array => Buffer.from(`${name}.`, "latin1");
const textOf = ({ start, end }: KeyRange): TextRange => ({ start: keyText(start), end: end.length === 0 ? afterAllKeys : keyText(end) });
const bytesOf = ({ start, end }: TextRange): KeyRange => ({
  start: Buffer.from(start, "latin1"),
  end: Buffer.from(end === afterAllKeys ? "" : end, "latin1"),
});

function within(region: RegionDescription, text: TextRange): KeyRange {
  const range = bytesOf(text);
  checkInRegion(range.start, region);
  if (!endsBeyond(range, region)) return range;
  throw new RegionError({ kind: "keyNotInRegion", key: range.start, region }, `the range is not in region ${region.id}`);
}

async function firstLockedKey(reader: EngineReader, ranges: readonly KeyRange[], own: bigint): Promise<Uint8Array | undefined> {
  for (const range of ranges) {
    const { found } = await scanLocks(reader, range, { limit: 1, bytesMax: Infinity, matches: ({ startTs }) => startTs !== own });
    if (found[0] !== undefined) return found[0].userKey;
  }
  return undefined;
}

async function firstChange(reader: EngineReader, range: KeyRange, sinceTs: bigint): Promise<KeyError | null> {
  for await (const block of reader.scan("write", range)) {
    for (const { key, value } of block) {
      const commitTs = timestampOf(key);
      const write = commitTs > sinceTs && isVersionKey(key) ? decodeWrite(value) : null;
      if (write?.kind === "put" || write?.kind === "delete")
        return newerError(decodeKey(keyOfVersion(key)) ?? key, sinceTs, { startTs: write.startTs, commitTs });
    }
  }
  return null;
}
