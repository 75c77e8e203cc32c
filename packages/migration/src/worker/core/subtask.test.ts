import { isCodedError } from "@skein/base";
import { describe, expect, test } from "vitest";
import { dmErrors } from "../../errors.ts";
import { decideResume, initialResumeState, isResumable } from "./auto-resume.ts";
import { hasEnd, nextState, type SubtaskEvent, type SubtaskStage, type SubtaskState, stepsOf, transitions } from "./subtask.ts";

const error = dmErrors.notSet(["lost connection"]);
const eventOf = (kind: string): SubtaskEvent => (kind === "failed" ? { kind, error } : ({ kind } as SubtaskEvent));

function run(...kinds: string[]): string {
  let state: SubtaskState = { stage: "New", result: null };
  for (const kind of kinds) {
    try {
      state = nextState(state, eventOf(kind));
    } catch (refused) {
      if (isCodedError(refused)) return `${state.stage} refuses ${kind}: ${refused.code}`;
      throw refused;
    }
  }
  return `${state.stage}${state.result === null ? "" : ` canceled=${state.result.isCanceled} errors=${state.result.errors.length}`}`;
}

describe("subtask", () => {
  test("only a resume that needs safe mode keeps the error before it", () => {
    const needed = dmErrors.safeModeNeeded([]);
    const errorsAfter = (last: typeof error, earlier: (typeof error)[]) =>
      nextState({ stage: "Running", result: null }, { kind: "failed", error: last, earlier }).result?.errors;
    expect(errorsAfter(needed, [error])).toEqual([needed, error]);
    expect(errorsAfter(needed, [needed, error])).toEqual([needed, error]);
    expect(errorsAfter(error, [needed, error])).toEqual([error]);
  });

  test.each([
    [["run"], "Running"],
    [["run", "pause"], "Pausing"],
    [["run", "pause", "unitEnded"], "Paused canceled=true errors=0"],
    [["run", "failed"], "Paused canceled=false errors=1"],
    [["run", "failed", "pause"], "Paused canceled=true errors=1"],
    [["run", "failed", "run"], "Running"],
    [["run", "pause", "failed"], "Paused canceled=true errors=1"],
    [["run", "allFinished"], "Finished canceled=false errors=0"],
    [["run", "allFinished", "run"], "Finished canceled=false errors=0"],
    [["run", "allFinished", "pause"], "Finished refuses pause: 40051"],
    [["run", "pause", "allFinished"], "Finished canceled=false errors=0"],
    [["run", "run"], "Running refuses run: 40051"],
    [["run", "stop", "unitEnded"], "Stopped canceled=true errors=0"],
    [["run", "pause", "stop", "unitEnded"], "Stopped canceled=true errors=0"],
    [["run", "failed", "stop"], "Stopped canceled=true errors=0"],
    [["stop"], "Stopped canceled=true errors=0"],
  ])("%j → %s", (kinds, expected) => {
    expect(run(...kinds)).toBe(expected);
  });

  test("T1: the end of a unit changes only the Running, Pausing and Stopping stages", () => {
    for (const stage of Object.keys(transitions) as SubtaskStage[]) {
      const mayRun = ["Running", "Pausing", "Stopping"].includes(stage);
      for (const kind of ["unitEnded", "allFinished", "failed"] as const)
        if (!mayRun && stage !== "New") expect(transitions[stage][kind]).toBe("stay");
    }
  });

  test("T4: replication never finishes", () => {
    expect(stepsOf("all").map(hasEnd)).toEqual([true, false]);
    expect(stepsOf("full").map(hasEnd)).toEqual([true]);
  });

  test("steps of a mode", () => {
    expect(stepsOf("all")).toEqual(["copy", "sync"]);
    expect(stepsOf("load&sync")).toEqual(["load", "sync"]);
    expect(() => stepsOf("other")).toThrow("40060");
  });
});

describe("auto-resume", () => {
  const config = {
    checkEnable: true,
    backoffRollbackMs: 300_000,
    backoffMaxMs: 300_000,
    checkIntervalMs: 5000,
    backoffMinMs: 1000,
    backoffJitter: false,
    backoffFactor: 2,
  };
  const failed: SubtaskState = { stage: "Paused", result: { isCanceled: false, errors: [error] } };

  test("waits 1, 2, 4 … seconds between resumes, up to the limit, and steps back after a quiet time", () => {
    let state = initialResumeState(config, 0);
    const seen: [number, string][] = [];
    for (let now = 0; now <= 40_000; now += 5000) {
      const next = decideResume(config, state, failed, now, 0);
      state = next.state;
      seen.push([now / 1000, next.decision]);
    }
    expect(seen.filter(([, decision]) => decision === "resume").map(([second]) => second)).toEqual([0, 5, 10, 20, 40]);
    expect(seen.filter(([, decision]) => decision === "backoff").map(([second]) => second)).toEqual([15, 25, 30, 35]);
    const waited = state.waitMs;
    const running: SubtaskState = { stage: "Running", result: null };
    expect(decideResume(config, state, running, 40_000 + 299_999, 0).state.waitMs).toBe(waited);
    expect(decideResume(config, state, running, 40_000 + 300_000, 0).state.waitMs).toBe(waited / 2);
  });

  test("resumes a copy that lost a deadlock in the source, but not one that was refused", () => {
    const deadlock = new Error("Error 1213 (40001): Deadlock found when trying to get lock");
    expect(isResumable(dmErrors.dumpRun([deadlock.message], deadlock))).toBe(true);
    expect(isResumable(dmErrors.dumpGlobalLock([], deadlock))).toBe(true);
    expect(isResumable(dmErrors.dumpGlobalLock([], new Error("Error 1227 (42000): Access denied")))).toBe(false);
  });

  test("resumes a task whose records in the target lost a deadlock, as under a backup's locks", () => {
    const deadlock = new Error("Error 1213 (40001): Deadlock found when trying to get lock");
    expect(isResumable(dmErrors.databaseExecute(["the list of added tables"], deadlock))).toBe(true);
  });

  test("leaves a pause that was asked for, a switched-off checker, and hopeless errors alone", () => {
    const state = initialResumeState(config, 0);
    const paused: SubtaskState = { stage: "Paused", result: { isCanceled: true, errors: [error] } };
    expect(decideResume(config, state, paused, 1, 0).decision).toBe("skip");
    expect(decideResume({ ...config, checkEnable: false }, state, failed, 1, 0).decision).toBe("skip");
    const duplicate = dmErrors.notSet(["x"], new Error("Error 1062 (23000): Duplicate entry"));
    expect(isResumable(duplicate)).toBe(false);
    const hopeless: SubtaskState = { stage: "Paused", result: { isCanceled: false, errors: [duplicate] } };
    expect(decideResume(config, state, hopeless, 1, 0).decision).toBe("noSense");
  });
});
