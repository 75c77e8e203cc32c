/**
 * The real planner, runner, journal and availability checks upgrade a model of a DM cluster while the control machine loses
 * power, hosts fail and the user presses Ctrl-C. The scripts themselves are tested in `switchover.integration.test.ts`.
 */
import { isCodedError } from "@skein/base";
import { Simulation, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { hostErrors } from "../errors/host-errors.ts";
import { operationErrors } from "../errors/operation-errors.ts";
import type { MemberHttp } from "../members/member-http.ts";
import type { Job, Step } from "../plan/plan.ts";
import { planRollout } from "../plan/rolling.ts";
import { metaOf, on, upgradeOf } from "../testing/sample-plans.ts";
import { instancesOf } from "../topology/instances.ts";
import { beginJournal, type Position, readJournal } from "./journal.ts";
import { MemberSteps } from "./member-steps.ts";
import { runOperation } from "./operation.ts";
import type { Runner } from "./runner.ts";

const meta = metaOf({ master_servers: on("a", "b", "c"), worker_servers: on("a", "b") });
const instances = instancesOf(meta.topology);
const plan = planRollout(upgradeOf(meta));
const stepCount = plan.flatMap(({ jobs, guard }) => [...(guard ? [guard] : []), ...jobs.flatMap(({ steps }) => steps)]).length;
const folder = "/cluster";
const nothing = () => {};

type Mishap = "power-loss" | "ctrl-c" | "lost-connection" | "disk-full";

class Upgrade {
  readonly simulation: Simulation;
  readonly servers = instances.map((instance) => ({ ...instance, version: "old", isPrepared: false, upFromMs: 0 }));
  readonly deadHosts = new Set<string>();
  readonly uploads: string[] = [];
  readonly violations: string[] = [];
  recorded = "old";

  constructor(seed: number) {
    this.simulation = new Simulation({ seed });
  }

  async begin(): Promise<this> {
    const { disk } = this.simulation.world("control");
    await beginJournal(disk, folder, { command: "upgrade", identity: "", metaText: "", plan, success: "" });
    return this;
  }

  journal() {
    return readJournal(this.simulation.world("control").disk, folder);
  }

  /** One run of the command. Returns "ok", "power-loss" or an error code. */
  async command(
    direction: Position["direction"],
    mishapAt: (count: number, job: Job) => Mishap | false = () => false,
    rollsBackOnFailure = false,
  ) {
    const { clock, disk, random } = this.simulation.world("control");
    const [interrupt, died] = [new AbortController(), Promise.withResolvers<string>()];
    const { signal } = interrupt;
    const diagnosis = { hasExited: async () => false, explain: async () => "" };
    const members = new MemberSteps({ clock, http: this.#http, instances, diagnosis, waitMs: 2000, transferMs: 0, signal, warn: nothing });
    let count = 0;
    const perform: Runner["perform"] = async (job) => {
      for (const step of job.steps) {
        await clock.sleep(random.between(1, 20));
        if (this.deadHosts.has(job.target?.manageHost ?? "")) throw hostErrors.unreachable([job.label]);
        const mishap = mishapAt(++count, job);
        if (mishap === "disk-full") throw operationErrors.stepFailed([step.kind, "no space left"]);
        if (mishap === "ctrl-c") interrupt.abort();
        if (step.kind === "await-spare") await members.awaitSpare(step, nothing);
        else if (step.kind === "await-ready") await members.awaitReady(step, nothing);
        else this.#apply(job, step);
        if (mishap === "lost-connection") throw hostErrors.connectionLost([job.label]);
        if (mishap !== "power-loss") continue;
        this.simulation.crash("control");
        died.resolve(mishap);
        await new Promise(nothing);
      }
    };
    const runner: Runner = {
      clock,
      signal,
      perform,
      concurrency: random.between(1, 3),
      progress: { stage: nothing, warn: nothing, job: (_, work) => work(nothing) },
    };
    const journal = await this.journal();
    if (journal === null) return "ok";
    const ended = runOperation(runner, disk, folder, journal, { direction, rollsBackOnFailure, commandFor: String }).then(
      () => "ok",
      (error: unknown) => (isCodedError(error) ? error.code : Promise.reject(error)),
    );
    return this.simulation.complete(Promise.race([ended, died.promise]));
  }

  async expectSettled(version: string): Promise<void> {
    expect(this.violations).toEqual([]);
    expect(await this.journal()).toBeNull();
    expect(new Set([this.recorded, ...this.servers.map((server) => server.version)])).toEqual(new Set([version]));
    expect(this.up()).toHaveLength(instances.length);
  }

  up() {
    return this.servers.filter(({ host, upFromMs }) => !this.deadHosts.has(host) && upFromMs <= this.simulation.clock.nowMs);
  }

  #hasMajority(): boolean {
    return this.up().filter(({ role }) => role === "dm-master").length >= 2;
  }

  #apply({ target, label }: Job, step: Step): void {
    if (step.kind === "save-meta") this.recorded = "new";
    if (step.kind === "upload") this.uploads.push(label);
    if (step.kind !== "shell") return;
    const server = this.servers.find(({ host, role }) => host === target?.manageHost && step.about.includes(role));
    if (server === undefined) throw new Error(`the model does not know the step "${step.about}"`);
    const [verb] = step.about.split(" ");
    const hadMajority = this.#hasMajority();
    if (verb === "create" || verb === "delete" || verb === "keep") server.isPrepared = verb === "keep";
    if (verb === "start")
      server.upFromMs = Math.min(server.upFromMs, this.simulation.clock.nowMs + this.simulation.random.between(50, 400));
    if (verb === "stop" || (verb === "restore" && server.version === "new")) {
      if (!server.isPrepared) this.violations.push(`${label} was switched without its files`);
      server.version = verb === "stop" ? "new" : "old";
      server.upFromMs = Number.POSITIVE_INFINITY;
    }
    if (hadMajority && !this.#hasMajority()) this.violations.push(`stopping ${label} cost the majority`);
  }

  readonly #http: MemberHttp = {
    ask: async (addresses, { path }, decode) => {
      const answers = this.up().some(({ id }) => addresses.includes(id)) && (path === "/status" || this.#hasMajority());
      if (!answers) throw hostErrors.memberUnreachable([addresses.join()]);
      const workers = this.up().map(({ name }) => ({ name, stage: "free" }));
      return decode(JSON.stringify({ result: true, members: [{ leader: { name: "some" } }, { worker: { workers } }] }));
    },
  };
}

const everyStep = Array.from({ length: stepCount }, (_, index) => index + 1);

test.each(["forward", "back"] as const)("after a power loss at any step, the operation can be taken %s", async (direction) => {
  for (const at of everyStep) {
    const upgrade = await new Upgrade(at).begin();
    expect(await upgrade.command("forward", (count) => count === at && "power-loss")).toBe("power-loss");
    const isTooLate = direction === "back" && upgrade.recorded === "new";
    expect(await upgrade.command(direction)).toBe(isTooLate ? operationErrors.committed.code : "ok");
    if (!isTooLate) await upgrade.expectSettled(direction === "back" ? "old" : "new");
  }
});

test("Ctrl-C at any step leaves every instance running", async () => {
  for (const at of everyStep) {
    const upgrade = await new Upgrade(at).begin();
    const outcome = await upgrade.command("forward", (count) => count === at && "ctrl-c", true);
    if (upgrade.recorded === "old") expect(outcome).toBe(operationErrors.interrupted.code);
    expect(upgrade.up()).toHaveLength(instances.length);
    await upgrade.command("forward");
    await upgrade.expectSettled("new");
  }
});

test("a failure at any step before the metadata is saved is rolled back", async () => {
  for (const at of everyStep.slice(0, -instances.length - 1)) {
    const upgrade = await new Upgrade(at).begin();
    expect(await upgrade.command("forward", (count) => count === at && "disk-full", true)).toBe(operationErrors.stepFailed.code);
    await upgrade.expectSettled("old");
  }
});

test("only the host that failed is tried again", async () => {
  const upgrade = await new Upgrade(1).begin();
  await upgrade.command("forward", (_, { label }) => label === "c.invalid" && "disk-full");
  upgrade.uploads.length = 0;
  await upgrade.command("forward");
  expect(upgrade.uploads).toEqual(["c.invalid"]);
});

test("no master is restarted while another one is down", async () => {
  const upgrade = await new Upgrade(1).begin();
  await upgrade.command("forward", (_, { target }) => target === undefined && "ctrl-c");
  upgrade.deadHosts.add("c.invalid");
  expect(await upgrade.command("forward")).toBe(operationErrors.notSpare.code);
  expect(upgrade.up()).toHaveLength(instances.length - 1);
});

test.each(seeds({ fixed: 60, fresh: 10 }))(
  "hosts and metadata agree after any mix of mishaps, resumes and rollbacks, seed %i",
  async (seed) => {
    const upgrade = await new Upgrade(seed).begin();
    const random = upgrade.simulation.random.fork("mishaps");
    const mishap = () => random.chance(0.05) && random.pick<Mishap>(["power-loss", "ctrl-c", "lost-connection", "disk-full"]);
    for (let round = 0; round < 12; round++) {
      if (random.chance(0.2)) upgrade.deadHosts.add(random.pick(instances).host);
      await upgrade.command(round > 1 && random.chance(0.25) ? "back" : "forward", mishap, random.chance(0.2));
      upgrade.deadHosts.clear();
    }
    expect(await upgrade.command("forward")).toBe("ok");
    await upgrade.expectSettled(upgrade.recorded);
  },
);
