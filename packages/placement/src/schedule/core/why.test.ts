import { expect, test } from "vitest";
import type { StoreView } from "../../core/model.ts";
import { storeStats } from "../../core/testing/views.ts";
import { nowMs, storeOf, viewOf } from "../testing/plain-view.ts";
import type { ScheduleContext } from "./context.ts";
import { whyStore } from "./why.ts";

function firstLine(lost: StoreView, others: number) {
  const stores = [lost, ...Array.from({ length: others }, (_, index) => storeOf(index + 2))];
  const context = {
    view: viewOf(stores, []),
    nowMs,
    schedule: { maxStoreDownTimeMs: 1_800_000 },
    replication: { maxReplicas: 3 },
    labelProperty: {},
  } as unknown as ScheduleContext;
  return whyStore(context, lost, [], () => null)[0];
}

test("deleting a lost store at once is advised only if enough others remain", () => {
  const next = (others: number) => firstLine(storeOf(1, { meta: { lastHeartbeatMs: nowMs - 3_600_000 } }), others)?.next;
  expect(next(3)).toMatch(/^start the store at \S+, or: pd-ctl store delete 1$/);
  expect(next(2)).toMatch(/^start the store at \S+, or start a new one at another address, then: pd-ctl store delete 1$/);
});

test("the silence of a store that this leader never heard from is an upper bound", () => {
  const lost = storeOf(1, { meta: { lastHeartbeatMs: nowMs - 130_000 }, stats: storeStats() });
  expect(firstLine(lost, 3)?.what).toMatch(/^It has been silent for 2m10s\./);
  expect(firstLine({ ...lost, stats: null }, 3)?.what).toMatch(/^It has been silent for up to 2m10s\./);
});
