/**
 * `plan failed=4,5 [after="force leader"] [tiflash=3]`, then one replica per line:
 *
 *   store region start-end version/confVer peers lastTerm/lastIndex [forced] [copied] [merges=region] [into=region/version/confVer]
 *
 * Peers are store ids with an optional role (Learner, Incoming, Demoting). `store region retired` is a replica that was destroyed.
 */
import { fileURLToPath } from "node:url";
import { runScenario, type ScenarioStep, scenarioFiles, updateScenarios } from "@skein/sim";
import { expect, test } from "vitest";
import type { PeerRole } from "../../core/model.ts";
import { decisionOf, expectedLosses, lossSummary } from "./losses.ts";
import { nextRound, type Stage } from "./planner.ts";
import { planLines, storePlans } from "./store-plans.ts";
import { type Replica, surveyOf } from "./survey.ts";

const roles: Record<string, PeerRole> = { L: "learner", I: "incomingVoter", D: "demotingVoter" };
const numbers = (text = "") => (text.match(/\d+/g) ?? []).map(Number);
const option = (words: readonly string[], name: string) => words.find((word) => word.startsWith(`${name}=`))?.split("=")[1];

function replicaOf(line: string): Replica {
  const [store, region, range = "", epoch, peers = "", log, ...rest] = line.split(/ +/);
  const [start = "", end = ""] = range.split("-");
  const [storeId = 0, regionId = 0, version = 0, confVer = 0, lastTerm = 0, lastIndex = 0] = numbers(`${store} ${region} ${epoch} ${log}`);
  const into = numbers(option(rest, "into"));
  return {
    storeId,
    regionId,
    start,
    end,
    version,
    confVer,
    lastTerm,
    lastIndex,
    term: lastTerm,
    commit: 0,
    peers: peers
      .split(",")
      .map(([at, role = ""]) => ({ id: regionId * 10 + Number(at), storeId: Number(at), role: roles[role] ?? "voter", isWitness: false })),
    mayBeRolledBack: rest.includes("copied"),
    isForcedLeader: rest.includes("forced"),
    mergeSources: numbers(option(rest, "merges")),
    mergeTarget: into[0] === undefined ? null : { id: into[0], version: into[1] ?? 0, confVer: into[2] ?? 0 },
  };
}

function run({ command, args, input }: ScenarioStep): string {
  const failed = numbers(option(args, "failed"));
  const reportOf = (storeId: number) => {
    const lines = input.split("\n").filter((line) => line.startsWith(`${storeId} `));
    const retired = lines.filter((line) => line.endsWith("retired")).map((line) => numbers(line)[1] ?? 0);
    return {
      storeId,
      isTiFlash: option(args, "tiflash") === `${storeId}`,
      replicas: lines.filter((line) => !line.endsWith("retired")).map(replicaOf),
      retired: new Map(retired.map((id) => [id, id * 10 + storeId])),
    };
  };
  const survey = surveyOf(new Map([1, 2, 3].map((id) => [id, reportOf(id)])), (id) => failed.includes(id));
  if (command === "losses") {
    const losses = expectedLosses(survey, () => []);
    return [...losses.map(decisionOf), ...lossSummary(losses).slice(0, -1)].join("\n");
  }
  const round = nextRound(survey, (option(args, "after")?.replaceAll('"', "") ?? "collect report") as Stage);
  if (round === null) return "finished";
  const plans = storePlans(round.actions, ({ start, end }, storeId) => ({
    id: 90,
    startKey: Buffer.from(start, "hex"),
    endKey: Buffer.from(end, "hex"),
    epoch: { confVer: 1, version: 1 },
    peers: [{ id: 91, storeId, role: "voter", isWitness: false }],
  }));
  const lines = [...plans].flatMap(([id, plan]) =>
    [...planLines(plan), ...plan.lostPeerIds.map((peer) => `without peer ${peer}`)].map((line) => `store ${id}: ${line}`),
  );
  return [round.stage, ...lines].join("\n");
}

test.each(scenarioFiles(fileURLToPath(new URL("scenarios", import.meta.url))))("$name", async ({ text, update }) => {
  const { actual, expected } = await runScenario(text, run);
  if (updateScenarios) update(actual);
  else expect(actual).toBe(expected);
});
