import { expect, test } from "vitest";
import { nowMs, storeOf, viewOf } from "../testing/plain-view.ts";
import type { ScheduleContext } from "./context.ts";
import { whyStore } from "./why.ts";

test("deleting a lost store at once is advised only if enough others remain", () => {
  const next = (others: number) => {
    const lost = storeOf(1, { meta: { lastHeartbeatMs: nowMs - 3_600_000 } });
    const stores = [lost, ...Array.from({ length: others }, (_, index) => storeOf(index + 2))];
    const context = {
      view: viewOf(stores, []),
      nowMs,
      schedule: { maxStoreDownTimeMs: 1_800_000 },
      replication: { maxReplicas: 3 },
    } as unknown as ScheduleContext;
    return whyStore(context, lost, [], () => null)[0]?.next;
  };
  expect(next(3)).toMatch(/^start the store at \S+, or: pd-ctl store delete 1$/);
  expect(next(2)).toMatch(/^start the store at \S+, or start a new one at another address, then: pd-ctl store delete 1$/);
});
