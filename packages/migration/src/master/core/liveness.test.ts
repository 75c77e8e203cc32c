import { describe, expect, test } from "vitest";
import { afterProbe, aliveAt, type Liveness, livenessLimits } from "./liveness.ts";

function run(...probes: readonly (readonly [number, "alive" | "refused" | "silent"])[]): boolean {
  let state: Liveness = aliveAt(0);
  let isGone = false;
  for (const [nowMs, result] of probes) {
    const next = afterProbe(state, result, nowMs, false);
    state = next;
    isGone = next.isGone;
  }
  return isGone;
}

describe("liveness", () => {
  test("two refused connections in a row mean the worker is dead; one may be a restart", () => {
    expect(run([1000, "refused"])).toBe(false);
    expect(run([1000, "refused"], [1500, "refused"])).toBe(true);
    expect(run([1000, "refused"], [1500, "alive"], [2000, "refused"])).toBe(false);
    expect(run([1000, "refused"], [3000, "silent"], [3500, "refused"])).toBe(false);
  });

  test("silence is tolerated briefly, so that a take-over completes within 5 s", () => {
    expect(run([3000, "silent"], [3900, "silent"])).toBe(false);
    expect(run([3000, "silent"], [4000, "silent"])).toBe(true);
    expect(run([3000, "silent"], [3900, "alive"], [6000, "silent"], [7800, "silent"])).toBe(false);
  });

  test("a master that was paused itself asks once more", () => {
    expect(run([60_000, "silent"])).toBe(false);
    expect(run([60_000, "silent"], [61_000, "alive"])).toBe(false);
    expect(run([60_000, "silent"], [63_000, "silent"])).toBe(true);
  });

  test("the only worker may be silent until another arrives, but not refuse connections", () => {
    const silent = afterProbe({ lastAliveMs: 0, refusedCount: 0, silentCount: 9 }, "silent", 20_000, true);
    expect(silent.isGone).toBe(false);
    expect(afterProbe(silent, "silent", 22_000, false).isGone).toBe(true);
    expect(afterProbe(afterProbe(silent, "refused", 21_000, true), "refused", 21_500, true).isGone).toBe(true);
  });

  test("the limits add up to less than 5 s", () => {
    const roundMs = livenessLimits.probePauseMs + livenessLimits.probeTimeoutMs;
    expect(run([roundMs, "silent"], [2 * roundMs, "silent"])).toBe(true);
    expect(2 * roundMs).toBeLessThan(4500);
  });
});
