import { expect, test } from "vitest";
import { findAnomalies, type History } from "./history.ts";

const read = (...values: number[]) => ({ values, atLeast: [1, 1], atMost: [3, 3] });

test.each<[string, Partial<History>]>([
  ["lost commit", { transfers: [{ id: 2, outcome: "committed" }] }],
  ["failed transaction took effect", { transfers: [{ id: 1, outcome: "failed" }] }],
  ["wrong balance", { audits: [{ balances: [999, 1001], balancesByIndex: [999, 1001], booked: [-2, 2] }] }],
  ["index differs", { audits: [{ balances: [1000], balancesByIndex: [1000, 999], booked: [0] }] }],
  ["stale read", { counterReads: [read(0, 1)] }],
  ["repeated write", { counterReads: [read(1, 4)] }],
  ["stale read", { pointReads: [read(0, 1)] }],
  ["partial commit", { counterReads: [read(1, 1, 2)] }],
  ["long fork", { counterReads: [read(1, 2), read(2, 1)] }],
])("the checker finds: %s", (anomaly, history) => {
  const found = findAnomalies({ transfers: [], audits: [], counterReads: [], pointReads: [], ...history }, new Set([1]));
  expect(found).toEqual([expect.stringContaining(anomaly)]);
});
