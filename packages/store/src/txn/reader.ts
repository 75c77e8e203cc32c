/**
 * Reads key states for actions, and values as of a timestamp, from a snapshot. A point read is one synchronous lookup in `lock` and one
 * seek in `write`.
 */

import { compareBytes } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import { decodeKey, encodeKey } from "@skein/kvproto/keys";
import type { Input } from "@skein/rpc";
import type { EngineReader, Pair } from "../engine/engine.ts";
import { storeErrors } from "../errors.ts";
import { isFenced, type KeyError, type KeyState, type Version } from "./core/key-state.ts";
import { behind, maxTs, sameBytes, timestampOf, versionKey } from "./core/keys.ts";
import { blockedBy, lockForReader, newerError, type ReadOptions } from "./core/read.ts";
import { decodeLock, decodeWrite, type Lock } from "./core/records.ts";

export type KvPair = Input<kvrpcpb.KvPair>;

/** How many versions of a key the first fetch reads. */
const firstLook = 1;
/** The same per key, when many are loaded together. */
const headVersions = 2;

export function lockOf(reader: EngineReader, key: Uint8Array): Lock | null {
  const record = reader.get("lock", key);
  return record === null ? null : decodeLock(record);
}

/** Loads what `KeyState.versions` promises to a transaction that began at `startTs`. */
export async function loadVersions(reader: EngineReader, state: KeyState, startTs: bigint): Promise<void> {
  const versions: Version[] = [];
  state.versions = versions;
  const range = { start: versionKey(state.key, maxTs), end: behind(state.key) };
  let limit = 2;
  let from = range;
  for (;;) {
    let count = 0;
    let last: Uint8Array | null = null;
    for await (const block of reader.scan("write", from, { limit }))
      for (const { key, value } of block) {
        count++;
        last = key;
        const version = { commitTs: timestampOf(key), write: decodeWrite(value) };
        versions.push(version);
        const isChange = version.write.kind === "put" || version.write.kind === "delete";
        if (version.commitTs < startTs && isChange) return;
      }
    if (count < limit || last === null) return;
    from = { start: after(last), end: range.end };
    limit = Math.min(limit * 4, 256);
  }
}

/** The same for many keys, in one walk over all of them; states that have their versions are left as they are. */
export async function loadVersionsOf(reader: EngineReader, states: readonly KeyState[], startTs: bigint): Promise<void> {
  const wanted = [...new Set(states)].filter(({ versions }) => versions === null);
  if (wanted.length < 2) {
    for (const state of wanted) await loadVersions(reader, state, startTs);
    return;
  }
  if (!isSorted(wanted)) wanted.sort((a, b) => compareBytes(a.key, b.key));
  const heads = await reader.heads(
    "write",
    wanted.map(({ key }) => ({ start: versionKey(key, maxTs), end: behind(key) })),
    headVersions,
  );
  for (const [index, state] of wanted.entries()) {
    const versions: Version[] = [];
    let isWhole = (heads[index] as readonly Pair[]).length < headVersions;
    for (const { key, value } of heads[index] as readonly Pair[]) {
      const version = { commitTs: timestampOf(key), write: decodeWrite(value) };
      versions.push(version);
      if (version.commitTs >= startTs || (version.write.kind !== "put" && version.write.kind !== "delete")) continue;
      isWhole = true;
      break;
    }
    if (isWhole) state.versions = versions;
    else await loadVersions(reader, state, startTs);
  }
}

function isSorted(states: readonly KeyState[]): boolean {
  for (let i = 1; i < states.length; i++) if (compareBytes((states[i - 1] as KeyState).key, (states[i] as KeyState).key) > 0) return false;
  return true;
}

/** All versions of a key. */
export async function loadAllVersions(reader: EngineReader, state: KeyState): Promise<void> {
  const versions: Version[] = [];
  for await (const block of reader.scan("write", { start: versionKey(state.key, maxTs), end: behind(state.key) }))
    for (const { key, value } of block) versions.push({ commitTs: timestampOf(key), write: decodeWrite(value) });
  state.versions = versions;
}

export function valueOf(
  reader: EngineReader,
  key: Uint8Array,
  write: { readonly startTs: bigint; readonly shortValue: Uint8Array | null },
): Uint8Array {
  if (write.shortValue !== null) return write.shortValue;
  const value = reader.get("default", versionKey(key, write.startTs));
  if (value === null) throw storeErrors.missingValue([(decodeKey(key) ?? key).toHex(), write.startTs]);
  return value;
}

export interface Read {
  /** Null if the key is absent or deleted. */
  readonly value: Uint8Array | null;
  /** 0 when the value is that of a lock whose transaction the caller knows to be committed. */
  readonly commitTs: bigint;
}

export type ReadResult = Read | { readonly error: KeyError };

/** The newest put or delete at a timestamp, if it is known without reading the engine. */
export type KnownVersions = (key: Uint8Array) => Version | null;

/** The value at a timestamp, or the lock that is in the way. */
export function get(
  reader: EngineReader,
  userKey: Uint8Array,
  options: ReadOptions,
  known: KnownVersions,
): Promise<ReadResult> | ReadResult {
  const key = encodeKey(userKey);
  const found = byLock(reader, userKey, key, options);
  if (found !== null) return found;
  const version = known(key);
  return version === null ? versionAt(reader, userKey, key, options) : readOfVersion(reader, userKey, key, version, options);
}

/** The start of the versions that matter to a reader. */
export const newestTs = ({ ts, mustBeNewest }: ReadOptions): bigint => (mustBeNewest ? maxTs : ts);

function readOfVersion(
  reader: EngineReader,
  userKey: Uint8Array,
  key: Uint8Array,
  { commitTs, write }: Version,
  { ts }: ReadOptions,
): ReadResult {
  if (commitTs > ts) return { error: newerError(userKey, ts, { startTs: write.startTs, commitTs }) };
  if (write.kind === "delete" || isFenced(write, ts)) return nothingRead;
  return { value: valueOf(reader, key, write), commitTs };
}

/** The result that the key's lock dictates; null if the versions decide. */
function byLock(reader: EngineReader, userKey: Uint8Array, key: Uint8Array, options: ReadOptions): ReadResult | null {
  const lock = lockOf(reader, key);
  if (lock === null) return null;
  const verdict = lockForReader(lock, userKey, options);
  if (verdict === "blocks") return { error: blockedBy(lock, userKey, options) };
  return verdict === "reads" ? { value: lock.kind === "put" ? valueOf(reader, key, lock) : null, commitTs: 0n } : null;
}

/** Like `get` for many keys, in order and in a single pass. Null if the result exceeds `bytesMax`. */
export async function getMany(
  reader: EngineReader,
  userKeys: readonly Uint8Array[],
  options: ReadOptions & { readonly bytesMax: number },
  known: KnownVersions,
): Promise<ReadResult[] | null> {
  const answers: (ReadResult | null)[] = userKeys.map(() => null);
  const open: { readonly key: Uint8Array; readonly index: number }[] = [];
  let bytes = 0;
  const isTooMuch = (userKey: Uint8Array, { value }: Read) => value !== null && (bytes += userKey.length + value.length) > options.bytesMax;
  for (const [index, userKey] of userKeys.entries()) {
    const key = encodeKey(userKey);
    let found = byLock(reader, userKey, key, options);
    if (found === null) {
      const version = known(key);
      if (version !== null) found = readOfVersion(reader, userKey, key, version, options);
    }
    if (found === null) open.push({ key, index });
    else {
      answers[index] = found;
      if ("value" in found && isTooMuch(userKey, found)) return null;
    }
  }
  open.sort((a, b) => compareBytes(a.key, b.key));
  const apart = open.filter(({ key }, at) => at === 0 || !sameBytes(key, (open[at - 1] as { key: Uint8Array }).key));
  if (apart.length === 0) return answers as ReadResult[];
  const heads = await reader.heads(
    "write",
    apart.map(({ key }) => ({ start: versionKey(key, newestTs(options)), end: behind(key) })),
    firstLook,
  );
  let at = -1;
  let read: ReadResult = nothingRead;
  for (const [place, { key, index }] of open.entries()) {
    if (place === 0 || !sameBytes(key, (open[place - 1] as { key: Uint8Array }).key)) {
      const head = heads[++at] as readonly Pair[];
      const userKey = userKeys[index] as Uint8Array;
      if (head.length === 0) read = nothingRead;
      else read = readOf(reader, userKey, key, head[0] as Pair, options) ?? (await versionAt(reader, userKey, key, options));
    }
    answers[index] = read;
    if ("value" in read && isTooMuch(userKeys[index] as Uint8Array, read)) return null;
  }
  return answers as ReadResult[];
}

const nothingRead: Read = { value: null, commitTs: 0n };

/** The result that a version dictates; null if the previous version decides. */
function readOf(
  reader: EngineReader,
  userKey: Uint8Array,
  key: Uint8Array,
  { key: at, value }: Pair,
  options: ReadOptions,
): ReadResult | null {
  const write = decodeWrite(value);
  const isChange = write.kind === "put" || write.kind === "delete";
  return isChange || isFenced(write, options.ts)
    ? readOfVersion(reader, userKey, key, { commitTs: timestampOf(at), write }, options)
    : null;
}

async function versionAt(reader: EngineReader, userKey: Uint8Array, key: Uint8Array, options: ReadOptions): Promise<ReadResult> {
  const end = behind(key);
  let start = versionKey(key, newestTs(options));
  // The newest record often only says that the key was locked.
  let limit = 2;
  for (;;) {
    let count = 0;
    for await (const block of reader.scan("write", { start, end }, { limit }))
      for (const { key: at, value } of block) {
        count++;
        const read = readOf(reader, userKey, key, { key: at, value }, options);
        if (read !== null) return read;
        start = after(at);
      }
    if (count < limit) return nothingRead;
    limit = Math.min(limit * 4, 256);
  }
}

/** The smallest key after `key`. */
export function after(key: Uint8Array): Uint8Array {
  const out = new Uint8Array(key.length + 1);
  out.set(key);
  return out;
}
