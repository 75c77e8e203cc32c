/** Everything stored for a key, for diagnostics. */

import { keyText } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import { encodeKey } from "@skein/kvproto/keys";
import type { RegionContext, RegionKv } from "../region-kv.ts";
import type { KeyState } from "./core/key-state.ts";
import { hasLongValue } from "./core/records.ts";
import type { Answer } from "./key-commands.ts";
import { loadAllVersions, lockOf, valueOf } from "./reader.ts";
import { checkInRegion } from "./scheduler.ts";

export async function mvccByKey(
  kv: RegionKv,
  request: kvrpcpb.MvccGetByKeyRequest,
  context: RegionContext,
): Promise<Answer<kvrpcpb.MvccGetByKeyResponse>> {
  using snapshot = await kv.snapshot(context);
  const key = encodeKey(request.key);
  const state: KeyState = { userKey: request.key, key, name: keyText(key), lock: lockOf(snapshot.reader, key), versions: null };
  checkInRegion(state.key, snapshot.region);
  await loadAllVersions(snapshot.reader, state);
  const kinds = { put: "Put", delete: "Del", lock: "Lock", rollback: "Rollback", pessimistic: "PessimisticLock" } as const;
  const { lock } = state;
  const versions = state.versions ?? [];
  return {
    info: {
      ...(lock === null
        ? {}
        : {
            lock: {
              type: kinds[lock.kind],
              start_ts: lock.startTs,
              primary: lock.primary,
              short_value: lock.shortValue ?? new Uint8Array(0),
              ttl: lock.ttlMs,
              for_update_ts: lock.forUpdateTs,
              txn_size: lock.txnSize,
              use_async_commit: lock.secondaries !== null,
              secondaries: lock.secondaries ?? [],
              rollback_ts: lock.rollbackTs,
            },
          }),
      writes: versions.map(({ commitTs, write }) => ({
        type: kinds[write.kind],
        start_ts: write.startTs,
        commit_ts: commitTs,
        short_value: write.shortValue ?? new Uint8Array(0),
        has_overlapped_rollback: write.overlappedRollback,
        has_gc_fence: write.gcFence !== null,
        gc_fence: write.gcFence ?? 0n,
      })),
      values: versions
        .filter(({ write }) => hasLongValue(write))
        .map(({ write }) => ({ start_ts: write.startTs, value: valueOf(snapshot.reader, state.key, write) })),
    },
  };
}
