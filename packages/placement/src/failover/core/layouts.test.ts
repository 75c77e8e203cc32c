import { expect, test } from "vitest";
import { storeMeta, storeView } from "../../core/testing/views.ts";
import { emptyRule } from "../../rules/core/rule.ts";
import type { DrAutoSyncConfig, ReplicationConfig } from "../../server/config/core/items.ts";
import { oneCentreRules, ruleLines, shortages, withPrimary } from "./layouts.ts";
import type { Layout } from "./record.ts";

type Labels = Record<string, string>;
const rule = (id: string, role: string, count: number, labels: Labels) => {
  const constraints = Object.entries(labels).map(([key, value]) => ({ key, op: "in", values: [value] }));
  return { ...emptyRule, groupId: "pd", id, role, count, constraints };
};
const storesOf = (...all: Labels[]) =>
  all.map((labels, at) => storeView(storeMeta(at + 1, { labels: Object.entries(labels).map(([key, value]) => ({ key, value })) })));
const [east, west, flash] = [{ zone: "east" }, { zone: "west" }, { zone: "west", engine: "tiflash" }];
const rules = [
  rule("zone-east", "voter", 2, east),
  rule("zone-west", "voter", 1, west),
  rule("least", "learner", 1, west),
  rule("flash", "learner", 1, flash),
];
const layout: Layout = {
  config: { labelKey: "zone", primary: "east", dr: "west" } as DrAutoSyncConfig,
  bundles: [{ groupId: "pd", groupIndex: 0, isGroupOverride: false, rules }],
};

test("centres exchange their rules, and doing it twice restores them", () => {
  const mirrored = withPrimary(layout, "west");
  expect(ruleLines(mirrored)).toEqual([
    "New rule pd/zone-west: 2 voters, zone in [west]",
    "New rule pd/zone-east: 1 voter, zone in [east]",
    "New rule pd/least: 1 learner, zone in [east]",
    "New rule pd/flash: 1 learner, zone in [west], engine in [tiflash]",
  ]);
  expect(withPrimary(mirrored, "east")).toEqual(layout);
});

test("one centre gets as many voters as fit, and keeps the learners of other engines", () => {
  const counts = (...stores: Labels[]) =>
    oneCentreRules(layout, "west", storesOf(...stores), { maxReplicas: 3 } as ReplicationConfig)[0]?.rules.map(
      ({ id, count }) => `${id} ${count}`,
    );
  expect(counts(west, west, flash)).toEqual(["promoted 2", "flash 1"]);
  expect(counts(west, west, west, west)).toEqual(["promoted 3"]);
});

test("a voter and a learner in one centre need a store each", () => {
  expect(shortages(layout, storesOf(east, east, west, flash))).toEqual(["zone in [west]: 2 stores needed, 1 up"]);
  expect(shortages(layout, storesOf(east, east, west, west, flash))).toEqual([]);
});
