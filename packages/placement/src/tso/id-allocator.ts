import { pdErrors } from "../errors.ts";
import { u64Bytes, u64Of } from "../server/metadata.ts";
import type { IdAllocator, Metadata } from "../server/services.ts";
import { IdWindow } from "./core/id-window.ts";

export const idKey = "alloc_id";

export interface ResettableIds extends IdAllocator {
  /** Discards the rest of the window when leadership changes. */
  drop(): void;
  /** Ids from here on are larger than `base`. Throws when that many are given already. */
  raise(base: number): Promise<void>;
  /** The cluster has a store, region or peer of this id. */
  heardOf(id: number): void;
}

/**
 * Metadata older than the cluster's ids was restored from a backup. Reissuing those ids would make stores confuse regions or replicas.
 * There may be more ids above the highest one reported.
 */
const unheardMax = 100_000;
/** Larger reported ids are ignored: they cannot be real, and would leave too few. */
const heardMax = 2 ** 52;

/** Waiters share one write of a window's end. */
export function createIdAllocator(metadata: Metadata): ResettableIds {
  let window = new IdWindow();
  let heard = 0;
  let queue: Promise<unknown> = Promise.resolve();
  const exclusively = <T>(run: () => Promise<T>): Promise<T> => {
    const result = queue.then(run);
    queue = result.catch(() => {});
    return result;
  };
  const extend = async (count: number, from?: number) => {
    const own = window;
    const persisted = Number(u64Of(metadata.keyOf(idKey), await metadata.get(idKey)));
    const isOld = heard > persisted || (own.last > 0 && heard > own.last);
    const start = Math.max(persisted, from ?? 0, isOld ? heard + unheardMax : 0);
    const end = own.endFor(count, start);
    await metadata.put(idKey, u64Bytes(BigInt(end)));
    // Another term began meanwhile: its window is not this one.
    if (own !== window) throw pdErrors.notLeader([]);
    window.saved(start, end);
  };
  const allocMany = (count: number) =>
    exclusively(async () => {
      if (window.remaining < count || heard > window.last) await extend(count);
      return window.take(count);
    });
  return {
    alloc: () => allocMany(1),
    allocMany,
    drop: () => {
      window = new IdWindow();
    },
    raise: (base) => exclusively(() => extend(1, base)),
    heardOf: (id) => {
      if (id > heard && id <= heardMax) heard = id;
    },
  };
}
