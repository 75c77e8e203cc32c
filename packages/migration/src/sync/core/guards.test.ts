import { type Position, parseGtidSet, parsePosition } from "@skein/mysql";
import { describe, expect, test } from "vitest";
import { horizonStepBytes, horizonStepTransactions, LogOrder } from "../log/core/log-order.ts";
import { PositionGuard } from "../log/core/position-guard.ts";
import { LagMeter } from "./lag.ts";
import { Operators } from "./operators.ts";

const at = (offset: number, file = "bin.000001"): Position => ({ file, offset, gtidSet: null });
const event = (offset: number, file?: string) => ({ start: at(offset, file), end: at(offset, file), gtid: null });
const order = new LogOrder("file");

describe("S7: the horizon", () => {
  test("nothing may be applied before a checkpoint says how far", () => {
    const guard = new PositionGuard({ order, always: false, safeUntil: null, safeUntilSeconds: null });
    expect(guard.mayApply(event(10))).toBe(false);
    guard.recorded(guard.nextHorizon(event(10)));
    expect(guard.mayApply(event(10 + horizonStepBytes))).toBe(true);
    expect(guard.mayApply(event(11 + horizonStepBytes))).toBe(false);
    expect(guard.mayApply(event(4, "bin.000002"))).toBe(false);
  });

  test("safe mode lasts until the horizon is passed, or another file begins", () => {
    const guard = new PositionGuard({ order, always: false, safeUntil: at(100), safeUntilSeconds: null });
    guard.observe(event(99), 0);
    expect(guard.isSafe).toBe(true);
    expect(guard.pendingSafeUntil).toEqual(at(100));
    guard.observe(event(100), 0);
    expect(guard.isSafe).toBe(false);
    const other = new PositionGuard({ order, always: false, safeUntil: at(100), safeUntilSeconds: null });
    other.observe(event(4, "bin.000002"), 0);
    expect(other.isSafe).toBe(false);
  });

  test("by GTID it holds on another server, whatever its files are called", () => {
    const byGtid = new LogOrder("gtid");
    const place = (set: string, gtid: string, file: string) => {
      const position = { file, offset: 900, gtidSet: parseGtidSet(set, "mariadb") };
      return { start: position, end: position, gtid };
    };
    const guard = new PositionGuard({ order: byGtid, always: false, safeUntil: null, safeUntilSeconds: null });
    const horizon = guard.nextHorizon(place("0-1-5", "0-1-6", "a.000009"));
    guard.recorded(horizon);
    expect(guard.mayApply(place("0-1-7", "0-2-8", "b.000001"))).toBe(true);
    expect(guard.mayApply(place(`0-1-${6n + horizonStepTransactions}`, `0-2-${7n + horizonStepTransactions}`, "a.000001"))).toBe(false);
    const checkpoint = { position: place("0-1-5", "", "a.000009").end, horizon };
    const safeUntil = byGtid.leftBy(checkpoint, place("0-2-8", "", "b.000001").end);
    expect(safeUntil?.gtidSet?.toString()).toBe("0-2-8");
    const next = new PositionGuard({ order: byGtid, always: false, safeUntil, safeUntilSeconds: null });
    const isSafe = (set: string, gtid: string) => {
      next.observe(place(set, gtid, "b.000001"), 0);
      return next.isSafe;
    };
    expect([isSafe("0-1-5", "0-1-6"), isSafe("0-2-7", "0-2-8"), isSafe("0-2-8", "0-2-9")]).toEqual([true, true, false]);
  });

  test("safe mode by time and by configuration", () => {
    const timed = new PositionGuard({ order, always: false, safeUntil: null, safeUntilSeconds: 50 });
    timed.observe(event(1), 50);
    expect(timed.isSafe).toBe(true);
    timed.observe(event(2), 51);
    expect(timed.isSafe).toBe(false);
    expect(new PositionGuard({ order, always: true, safeUntil: null, safeUntilSeconds: null }).isSafe).toBe(true);
  });
});

describe("S12: lag", () => {
  test("is 0 only after a recent confirmation from the source", () => {
    const lag = new LagMeter();
    expect(lag.lagMs(1000, 5000)).toBe(1);
    lag.observeSource(1000, false);
    expect(lag.lagMs(1500, 5000)).toBe(0);
    expect(lag.lagMs(7000, 5000)).toBe(6000);
  });

  test("counts from the oldest change that is not applied, by the source's clock", () => {
    const lag = new LagMeter();
    lag.observeSource(1000, false);
    lag.setClockOffset(500);
    lag.setPending(900);
    expect(lag.lagMs(1000, 5000)).toBe(600);
    lag.setPending(2000);
    expect(lag.lagMs(1000, 5000)).toBe(1);
    lag.setPending(null);
    lag.observeSource(1400, true);
    expect(lag.lagMs(1600, 5000)).toBe(600);
  });
});

test("a position has either skip or replace, plus inject; revert removes them all", () => {
  const operators = new Operators();
  const position = parsePosition("bin.000003:154");
  operators.set({ kind: "skip", position, sqls: [] });
  operators.set({ kind: "replace", position, sqls: ["DROP TABLE a.b"] });
  operators.set({ kind: "inject", position, sqls: ["CREATE TABLE a.b (c INT)"] });
  expect(operators.at(position).map(({ kind }) => kind)).toEqual(["replace", "inject"]);
  expect(JSON.parse(operators.listJson())).toEqual([
    { op: 2, binlogPos: "(bin.000003, 154)", sqls: ["DROP TABLE a.b"] },
    { op: 4, binlogPos: "(bin.000003, 154)", sqls: ["CREATE TABLE a.b (c INT)"] },
  ]);
  expect(operators.revert(position)).toBe(true);
  expect(operators.revert(position)).toBe(false);
  expect(operators.at(position)).toEqual([]);
});
