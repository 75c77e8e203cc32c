/** A control machine that runs a scenario's plan on a model of the cluster, with the real runner, journal and API steps. */
import { isCodedError, type World } from "@skein/base";
import { Simulation } from "@skein/sim";
import { hostErrors } from "../errors/host-errors.ts";
import { operationErrors } from "../errors/operation-errors.ts";
import type { Job, Step, Target } from "../plan/plan.ts";
import { beginJournal, type Position, readJournal } from "../run/journal.ts";
import { MemberSteps } from "../run/member-steps.ts";
import { runJournallingEnd, runOperation } from "../run/operation.ts";
import { performJob, type Tools } from "../run/perform.ts";
import { type Runner, runPlan } from "../run/runner.ts";
import { instancesOf } from "../topology/instances.ts";
import { ModelCluster, serving } from "./model-cluster.ts";
import type { Scenario } from "./scenarios.ts";

export type Mishap = "power-loss" | "ctrl-c" | "lost-connection" | "disk-full";
type MishapAt = (stepNumber: number, job: Job) => Mishap | false;

const folder = "/cluster";
const nothing = () => {};

export class SimulatedCommand {
  readonly simulation: Simulation;
  readonly scenario: Scenario;
  readonly cluster: ModelCluster;
  readonly uploads: string[] = [];
  metadata: "old" | "new" | "deleted" = "old";
  key = "first-key";
  /** A connection outlives the key that opened it, but not the command. */
  readonly #connections = new Set<string>();

  constructor(scenario: Scenario, seed: number) {
    this.simulation = new Simulation({ seed });
    this.scenario = scenario;
    this.cluster = new ModelCluster(this.simulation, instancesOf(scenario.meta.topology), (one) => ({
      ...serving,
      ...scenario.before?.(one),
    }));
  }

  journal() {
    return readJournal(this.simulation.world("control").disk, folder);
  }

  /** Runs or repeats the command, or rolls it back. Returns "ok", "power-loss" or an error code. */
  run(direction: Position["direction"], mishapAt: MishapAt = () => false, rollsBackOnFailure = false): Promise<string | number> {
    const world = this.simulation.world("control");
    const died = Promise.withResolvers<string>();
    this.#connections.clear();
    const runner = this.#runner(world, mishapAt, () => died.resolve("power-loss"));
    const ended = this.#carryOut(world, runner, direction, rollsBackOnFailure).then(
      () => "ok",
      (error: unknown) => (isCodedError(error) && error.code !== operationErrors.unexpected.code ? error.code : Promise.reject(error)),
    );
    return this.simulation.complete(Promise.race([ended, died.promise]));
  }

  async #carryOut(world: World, runner: Runner, direction: Position["direction"], rollsBackOnFailure: boolean): Promise<void> {
    const { disk } = world;
    const { name, plan, journal: extent } = this.scenario;
    const journal = await this.journal();
    if (journal !== null) return runOperation(runner, disk, folder, journal, { direction, rollsBackOnFailure, commandFor: String });
    // Once the control machine's records have changed, the command would be refused or get another plan.
    if (direction === "back" || this.metadata !== "old" || this.key !== "first-key") return;
    const operation = { command: name, identity: "", metaText: "", plan, success: "" };
    await disk.makeFolder(folder);
    if (extent === undefined) return runPlan(runner, plan);
    if (extent === "end") return runJournallingEnd(runner, disk, folder, operation);
    await beginJournal(disk, folder, operation);
    return this.#carryOut(world, runner, direction, rollsBackOnFailure);
  }

  #runner({ clock, random }: World, mishapAt: MishapAt, onDeath: () => void): Runner {
    const interrupt = new AbortController();
    const { signal } = interrupt;
    const diagnosis = { hasExited: async () => false, explain: async () => "" };
    const limits = { waitMs: 2000, transferMs: 2000 };
    const members = new MemberSteps({
      clock,
      http: this.cluster,
      instances: this.cluster.servers,
      diagnosis,
      ...limits,
      signal,
      warn: nothing,
    });
    let count = 0;
    const perform: Runner["perform"] = async (job) => {
      for (const step of job.steps) {
        await clock.sleep(random.between(1, 20));
        if (job.target) this.#logIn(job.target);
        const mishap = mishapAt(++count, job);
        if (mishap === "disk-full") throw operationErrors.stepFailed([step.kind, "no space left"]);
        if (mishap === "ctrl-c") interrupt.abort();
        await this.#apply(members, job, step);
        if (mishap === "lost-connection" && job.target) throw hostErrors.connectionLost([job.label]);
        if (mishap !== "power-loss") continue;
        this.simulation.crash("control");
        onDeath();
        await new Promise(nothing);
      }
    };
    return {
      clock,
      signal,
      perform,
      concurrency: random.between(1, 3),
      progress: { stage: nothing, warn: nothing, job: (_, work) => work(nothing) },
    };
  }

  #logIn({ manageHost, firstLogin, usesNextKey }: Target): void {
    if (this.cluster.deadHosts.has(manageHost)) throw hostErrors.unreachable([manageHost]);
    const login = `${manageHost} ${usesNextKey ? "second-key" : this.key}`;
    if (firstLogin || this.#connections.has(login)) return;
    if (!this.cluster.keys.has(login)) throw hostErrors.loginRefused([manageHost, "key"]);
    this.#connections.add(login);
  }

  async #apply(members: MemberSteps, job: Job, step: Step): Promise<void> {
    if (step.kind === "shell") this.cluster.run(job.target?.manageHost ?? "", step);
    else if (step.kind === "upload") this.uploads.push(job.label);
    else if (step.kind === "save-meta") this.metadata = "new";
    else if (step.kind === "forget-cluster") this.metadata = "deleted";
    else if (step.kind === "switch-key") this.key = "second-key";
    else if (step.kind !== "set-key") await performJob({ members } as Tools, { ...job, steps: [step] }, nothing);
  }
}
