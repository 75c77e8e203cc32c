import { expect, test } from "vitest";
import { LiveCluster } from "../../cluster/live-cluster.ts";
import type { RegionView } from "../../core/model.ts";
import { regionView } from "../../core/testing/views.ts";
import { advanceProgress, noProgress } from "./progress.ts";

const stateId = 7;

function clusterOf(count: number, unconfirmed: readonly number[]) {
  const cluster = new LiveCluster(() => 0);
  const key = (at: number) => (at === 0 || at === count ? new Uint8Array() : Uint8Array.of(at));
  const report = (from: number, to: number, change: Partial<RegionView> = {}) =>
    cluster.heartbeat(
      regionView(
        { id: from + 1, peers: [], startKey: key(from), endKey: key(to), epoch: { confVer: 2, version: 1 + to - from } },
        { replicationState: "integrityOverLabel", replicationStateId: stateId, ...change },
      ),
    );
  for (let at = 0; at < count; at++) report(at, at + 1, unconfirmed.includes(at) ? { replicationState: "simpleMajority" } : {});
  return { cluster, report };
}

test.each([
  [20, [], 1],
  [10, [9], 9 / 10],
  [30, [3, 4, 5, 6, 7, 8, 9], 3 / 30],
  [30, [9, 13, 14], (9 + (21 * 3) / 6) / 30],
])("of %i regions, %j have not confirmed", (count, unconfirmed, fraction) => {
  expect(advanceProgress(noProgress, clusterOf(count, unconfirmed).cluster, stateId, 6).fraction).toBe(fraction);
});

test("neither a confirmation of another state nor a gap in the key space counts", () => {
  const { cluster } = clusterOf(10, []);
  expect(advanceProgress(noProgress, cluster, stateId + 1).fraction).toBe(0);
  cluster.forgetRegion(5);
  expect(advanceProgress(noProgress, cluster, stateId)).toMatchObject({ confirmed: 4, fraction: 0.9 });
});

test("a merge across the confirmed prefix must confirm again, and regions inside it need not", () => {
  const { cluster, report } = clusterOf(10, [5]);
  const before = advanceProgress(noProgress, cluster, stateId);
  report(0, 2, { replicationState: "unknown" });
  report(4, 6, { replicationState: "simpleMajority" });
  expect(advanceProgress(before, cluster, stateId)).toMatchObject({ confirmed: 5, waitingFor: [5] });
  report(4, 6);
  expect(advanceProgress(before, cluster, stateId).fraction).toBe(1);
});
