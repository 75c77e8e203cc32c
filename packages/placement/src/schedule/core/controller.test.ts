import { expect, test } from "vitest";
import { nowMs, regionOf, storeOf, viewOf } from "../testing/plain-view.ts";
import { mergePlan } from "./builder.ts";
import { createOperatorController } from "./controller.ts";
import { operatorTimeMs } from "./operator-text.ts";
import { createStoreLimits } from "./store-limits.ts";

const stores = [1, 2, 3, 4].map((id) => storeOf(id));
const bytes = (text: string) => new TextEncoder().encode(text);
const left = regionOf(1, ["1*", "2", "3"], { endKey: bytes("m"), size: 900 });
const right = regionOf(2, ["1*", "2", "4"], { startKey: bytes("m") });

test("both halves of a merge have one kind and one time, that of the half that works", () => {
  const move = { kind: "addLearner", storeId: 4, peerId: 9 } as const;
  const [source, target] = mergePlan({ description: "merge-region", kinds: [] }, left, right, [move]);
  expect(source.kinds).toEqual(target.kinds);
  expect(operatorTimeMs(target)).toBe(operatorTimeMs(source));
  expect(operatorTimeMs(source)).toBe(2 * 900 * 6000);
});

test("the operator of a merged region is removed at the next check, before its next push is due", () => {
  let regions = [left, right];
  const controller = createOperatorController({
    view: () => viewOf(stores, regions),
    limits: createStoreLimits(() => 15),
    useJoint: () => true,
  });
  const pair = mergePlan({ description: "merge-region", kinds: [] }, left, right);
  expect(controller.add(pair, nowMs)).toEqual({ isAdded: true });
  expect(controller.onHeartbeat(left, nowMs)?.kind).toBe("merge");
  regions = [{ ...right, meta: { ...right.meta, startKey: new Uint8Array(), epoch: { ...right.meta.epoch, version: 99 } } }];
  controller.tick(nowMs + 100);
  expect(controller.get(1)).toBeNull();
  expect(controller.lastRecord(1, nowMs + 100)?.status).toBe("success");
});
