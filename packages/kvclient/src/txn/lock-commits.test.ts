import { keyText } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import type { RegionRequests } from "../regions/region-requests.ts";
import { LockCommits } from "./lock-commits.ts";

test("regions without a leader do not delay the locks of other transactions", async () => {
  const simulation = new Simulation({ seed: 1 });
  const { promise: committed, resolve } = Promise.withResolvers<kvrpcpb.ResolveLockRequest>();
  // Every key is a region of its own, and only "led" answers.
  const requests = {
    regions: { group: async <T>(items: T[], keyOf: (item: T) => Uint8Array) => Map.groupBy(items, (item) => keyText(keyOf(item))) },
    command: (region: string, _kind: string, request: kvrpcpb.ResolveLockRequest) =>
      new Promise((answer) => {
        if (region !== "led") return;
        resolve(request);
        answer({ error: null });
      }),
  } as unknown as RegionRequests;
  const commits = new LockCommits(simulation.world("client"), requests, new AbortController().signal, () => {});
  const leaderless = Array.from({ length: 40 }, (_, at) => Buffer.from(`leaderless ${at}`));
  commits.add({ startTs: 1n, commitTs: 2n }, leaderless);
  commits.add({ startTs: 3n, commitTs: 4n }, [Buffer.from("led")]);
  expect(await simulation.complete(committed)).toEqual({ txn_infos: [{ txn: 3n, status: 4n, keys: [Buffer.from("led")] }] });
});
