/** Raw keys share their column families with transactions. What transactions store there does not exist for a raw request. */

import { encodedLength } from "@skein/kvproto/keys";
import type { EngineReader } from "../engine/engine.ts";
import { isEncodedKey, isVersionKey, keyOfVersion, timestampOf } from "../txn/core/keys.ts";
import { decodeLock, decodeWrite, hasLongValue, type Lock, type Write } from "../txn/core/records.ts";

export type RawFamily = "default" | "lock" | "write";

/** False for nearly all raw keys, which therefore need no look at the records of transactions. */
export function mayBeTransactional(family: RawFamily, key: Uint8Array): boolean {
  if (family === "write") return encodedLength(key) > 0;
  return family === "lock" ? isEncodedKey(key) : isVersionKey(key);
}

/** Whether a transaction stores a lock, a version or a value under the key. */
export async function isTransactional(reader: EngineReader, family: RawFamily, key: Uint8Array): Promise<boolean> {
  if (family === "lock") return isEncodedKey(key);
  if (!isVersionKey(key)) return false;
  if (family === "write") return true;
  const row = keyOfVersion(key);
  const startTs = timestampOf(key);
  const refersToKey = (record: Lock | Write) => record.startTs === startTs && hasLongValue(record);
  const lock = reader.get("lock", row);
  if (lock !== null && refersToKey(decodeLock(lock))) return true;
  // The commits after `startTs`, oldest first.
  for await (const block of reader.scan("write", { start: row, end: key }, { reverse: true }))
    if (block.some((pair) => isVersionKey(pair.key) && refersToKey(decodeWrite(pair.value)))) return true;
  return false;
}
