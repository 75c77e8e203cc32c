/** The configuration of schedulers that are given stores to work on. */
import { keyOfHex } from "../../../core/keys.ts";
import type { StoreId } from "../../../core/model.ts";
import { numberOf } from "../../../core/value-words.ts";
import { type Scheduler, type SchedulerConfig, type SchedulerDefinition, wholeRange } from "./definition.ts";

export interface KeyRange {
  readonly startKey: Uint8Array;
  readonly endKey: Uint8Array;
}

export const forStores: Pick<SchedulerDefinition, "defaults" | "args"> = {
  defaults: { "store-id-ranges": {} },
  args: {
    fromRequest: ({ body }) => {
      const id = numberOf(body["store_id"]);
      const ranges = body["ranges"] ?? [];
      if (!Array.isArray(ranges) || ranges.some((key) => key !== ""))
        return { refusal: "this scheduler applies to all regions of the store; leave out ranges, or use placement rules for a range" };
      return id === null ? { refusal: "missing store id" } : { config: withStore({}, id) };
    },
    parse: ([id]) => (id === undefined ? null : withStore({}, Number(id))),
    format: (config) => [...storesOf({ config }).keys()].map(String),
  },
};

export function storesOf(scheduler: Pick<Scheduler, "config">): ReadonlyMap<StoreId, readonly KeyRange[]> {
  const ranges = (scheduler.config["store-id-ranges"] ?? {}) as Readonly<Record<string, readonly Readonly<Record<string, string>>[]>>;
  return new Map(
    Object.entries(ranges).map(([id, list]) => [
      Number(id),
      list.map((range) => ({
        startKey: keyOfHex(range["start-key"] ?? "") ?? new Uint8Array(),
        endKey: keyOfHex(range["end-key"] ?? "") ?? new Uint8Array(),
      })),
    ]),
  );
}

export function withStore(config: SchedulerConfig, storeId: StoreId): SchedulerConfig {
  return { ...config, "store-id-ranges": { ...(config["store-id-ranges"] as object), [storeId]: [wholeRange] } };
}

export function withoutStore(config: SchedulerConfig, storeId: StoreId): SchedulerConfig {
  const ranges = { ...(config["store-id-ranges"] as Record<string, unknown>) };
  delete ranges[String(storeId)];
  return { ...config, "store-id-ranges": ranges };
}
