/**
 * Every changing command runs on a model of a cluster while the control machine loses power, hosts fail and the user presses
 * Ctrl-C. The scripts themselves are tested in `switchover.integration.test.ts` and on real hosts.
 */
import { isLong, seeds } from "@skein/sim";
import { describe, expect, test } from "vitest";
import { operationErrors } from "../errors/operation-errors.ts";
import type { Plan } from "../plan/plan.ts";
import { serving } from "../testing/model-cluster.ts";
import { type Difference, type Scenario, scenarios } from "../testing/scenarios.ts";
import { type Mishap, SimulatedCommand } from "../testing/simulated-command.ts";

const stepsOf = (plan: Plan) => plan.flatMap(({ jobs, guard }) => [...(guard ? [guard] : []), ...jobs.flatMap(({ steps }) => steps)]);
const reversibleCountOf = ({ plan }: Scenario) =>
  stepsOf(
    plan.slice(
      0,
      plan.findIndex(({ commits }) => commits),
    ),
  ).length;
/** Plans that are only an upgrade with fewer steps are left to the long run. */
const covered = scenarios.filter(({ name }) => isLong || !/patch|cluster reload/.test(name));
const named = (pattern: RegExp) => scenarios.filter(({ name }) => pattern.test(name));

/** One run for each step, with the mishap at that step. */
async function* hitEachStep(scenario: Scenario, mishap: Mishap, stepCount = stepsOf(scenario.plan).length) {
  for (let at = 1; at <= stepCount; at++) {
    const command = new SimulatedCommand(scenario, at);
    yield { at, command, outcome: await command.run("forward", (count) => count === at && mishap, true) };
  }
}

async function expectSettled(command: SimulatedCommand, side: "before" | "after", note = ""): Promise<void> {
  const { scenario, cluster, metadata, key } = command;
  const { servers } = cluster;
  expect(await command.journal(), note).toBeNull();
  expect(
    servers.map(({ id, state }) => ({ id, ...state })),
    note,
  ).toEqual(servers.map((one) => ({ id: one.id, ...serving, ...scenario[side]?.(one) })));
  if (!scenario.interruptsService) expect(cluster.outages, note).toEqual([]);
  const done = side === "after" ? stepsOf(scenario.plan).map(({ kind }) => kind) : [];
  expect([metadata === "new", metadata === "deleted", key === "second-key"], note).toEqual([
    done.includes("save-meta"),
    done.includes("forget-cluster"),
    done.includes("switch-key"),
  ]);
  // The private key is deleted with the metadata, so a public key that stays behind admits nobody.
  const inUse = servers.filter(({ state }) => state.programs !== "").map(({ host }) => `${host} ${key}`);
  if (metadata !== "deleted") expect(cluster.keys, note).toEqual(new Set(inUse));
}

describe.each(covered)("$name", (scenario) => {
  test.each(["power-loss", "ctrl-c"] as const)("after a %s at any step, repeating it completes it", async (mishap) => {
    for await (const { at, command, outcome } of hitEachStep(scenario, mishap)) {
      expect(outcome).toBeOneOf(mishap === "ctrl-c" ? ["ok", operationErrors.interrupted.code] : [mishap]);
      if (outcome !== "ok") expect(await command.run("forward"), `step ${at}`).toBe("ok");
      await expectSettled(command, "after", `step ${at}`);
    }
  });

  test.each(seeds({ fixed: 4, fresh: 2 }))("it completes after a series of interruptions and rollbacks, seed %i", async (seed) => {
    const command = new SimulatedCommand(scenario, seed);
    const random = command.simulation.random.fork("mishaps");
    for (let round = 0; round < 10; round++) {
      const at = random.between(1, Math.ceil(stepsOf(scenario.plan).length / 2));
      const mishap = random.pick<Mishap>(["power-loss", "power-loss", "ctrl-c", "lost-connection"]);
      await command.run(random.chance(0.3) ? "back" : "forward", (count) => count === at && mishap);
    }
    expect(await command.run("forward")).toBe("ok");
    await expectSettled(command, "after");
  });
});

describe.each(covered.filter((each) => each.journal === "whole" && reversibleCountOf(each) > 0))("$name", (scenario) => {
  const reversibleCount = reversibleCountOf(scenario);

  test("after a power loss at any step it is rolled back, unless it has committed", async () => {
    for await (const { at, command } of hitEachStep(scenario, "power-loss")) {
      expect(await command.run("back"), `step ${at}`).toBe(at > reversibleCount ? operationErrors.committed.code : "ok");
      if (at <= reversibleCount) await expectSettled(command, "before", `step ${at}`);
    }
  });

  test("a failure at any step before it commits is rolled back", async () => {
    for await (const { at, command, outcome } of hitEachStep(scenario, "disk-full", reversibleCount)) {
      expect(outcome).toBe(operationErrors.stepFailed.code);
      await expectSettled(command, "before", `step ${at}`);
    }
  });
});

test.each(named(/cluster scale-out/))(
  "$name from fewer stores than replicas cannot be rolled back once they joined, but completed",
  async (scenario) => {
    const withoutThird =
      (side: Difference | undefined): Difference =>
      (one) =>
        one.host === "e.invalid" ? { isMember: false } : (side?.(one) ?? {});
    const command = new SimulatedCommand({ ...scenario, before: withoutThird(scenario.before), after: withoutThird(scenario.after) }, 1);
    await command.run("forward", (count) => count === reversibleCountOf(scenario) && "power-loss");
    expect(await command.run("back")).toBe(operationErrors.memberCallFailed.code);
    expect(await command.run("forward")).toBe("ok");
    await expectSettled(command, "after");
  },
);

test.each(named(/upgrade|restart/))("Ctrl-C at any step of $name leaves every instance running", async (scenario) => {
  for await (const { command, outcome } of hitEachStep(scenario, "ctrl-c")) {
    if (scenario.journal && command.metadata === "old") expect(outcome).toBe(operationErrors.interrupted.code);
    expect(command.cluster.up()).toHaveLength(command.cluster.servers.length);
  }
});

describe.each(named(/upgrade/))("$name", (scenario) => {
  test("only the host that failed is tried again", async () => {
    const upgrade = new SimulatedCommand(scenario, 1);
    await upgrade.run("forward", (_, { label }) => label === "c.invalid" && "disk-full");
    upgrade.uploads.length = 0;
    await upgrade.run("forward");
    expect(upgrade.uploads).toEqual(["c.invalid", "c.invalid"]);
  });

  test("no coordinator is restarted while another one is down", async () => {
    const upgrade = new SimulatedCommand(scenario, 1);
    await upgrade.run("forward", (_, { target }) => target === undefined && "ctrl-c");
    upgrade.cluster.deadHosts.add("c.invalid");
    expect(await upgrade.run("forward")).toBe(operationErrors.notSpare.code);
    expect(upgrade.cluster.servers.filter(({ state }) => !state.isRunning)).toEqual([]);
  });

  test.each(seeds({ fixed: 30, fresh: 5 }))("hosts and metadata agree after any mix of mishaps and dead hosts, seed %i", async (seed) => {
    const upgrade = new SimulatedCommand(scenario, seed);
    const { cluster } = upgrade;
    const random = upgrade.simulation.random.fork("mishaps");
    const mishap = () => random.chance(0.05) && random.pick<Mishap>(["power-loss", "ctrl-c", "lost-connection", "disk-full"]);
    for (let round = 0; round < 12; round++) {
      if (random.chance(0.2)) cluster.deadHosts.add(random.pick(cluster.servers).host);
      await upgrade.run(round > 1 && random.chance(0.25) ? "back" : "forward", mishap, random.chance(0.2));
      cluster.deadHosts.clear();
    }
    expect(await upgrade.run("forward")).toBe("ok");
    // A clean-up that fails is only a warning.
    for (const { state } of cluster.servers) state.hasWorkFolder = false;
    await expectSettled(upgrade, "after");
  });
});
