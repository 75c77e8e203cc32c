/** `pd-ctl dr promote`, `dr rejoin` and `dr demote`: show the plan, ask, start it, and follow it. */
import { type Command, type CommandContext, CommandFailed, NoEndpoint } from "../control/command.ts";
import { wholeNumber } from "../control/commands/helpers.ts";
import type { DrStatus } from "../replication/core/reports.ts";
import type { FailoverStatus, Plan } from "./core/plan.ts";
import type { Action } from "./core/record.ts";

const pollMs = 300;
const reportMs = 10_000;
/** Long enough for an election. */
const planMsMax = 15_000;

const flags = [
  { name: "dry-run", kind: "bool", about: "print the plan and change nothing" },
  { name: "yes", kind: "bool", about: "confirm without being asked" },
  { name: "timeout", kind: "string", about: "seconds to wait for the result; the cluster continues afterwards", fallback: "900" },
] as const;

export const failoverCommands: readonly Command[] = [
  {
    usage: "promote <centre>",
    about: "continue in this centre after the other one was lost",
    flags: [...flags, { name: "also-failed", kind: "string", about: "ids of other stores that are lost for good, as in 4,5" }],
    run: (context) => run(context, "promote"),
  },
  {
    usage: "rejoin <centre>",
    about: "bring a rebuilt centre back after a promotion, as the DR centre",
    flags: [...flags, { name: "as-primary", kind: "bool", about: "bring it back as the primary" }],
    run: (context) => run(context, "rejoin"),
  },
  {
    usage: "demote <centre>",
    about: "make the primary the DR centre, and the DR centre the primary",
    flags,
    run: (context) => run(context, "demote"),
  },
];

/** For `dr status`: the latest plan, while it still needs the operator. */
export async function pendingPlanText(context: CommandContext, { state: drState }: DrStatus): Promise<string | null> {
  const answer = await context.request("GET", "dr/failover");
  const plan = answer.status === 200 ? (JSON.parse(answer.text) as FailoverStatus | null) : null;
  if (plan === null) return null;
  const title = `dr ${plan.action} ${plan.centre}`;
  const step = `step ${plan.steps_done + 1} of ${plan.steps.length}`;
  if (plan.state === "running") return `${title} is running, at ${step}: ${plan.steps[plan.steps_done]}. Repeat the command to follow it.`;
  if (plan.state === "failed") return `${title}, started ${plan.started}, failed at ${step}: ${plan.error}`;
  if (plan.action !== "promote" || drState !== "majority") return null;
  return `${title}, started ${plan.started}, has finished. To return to two centres, rebuild the other one and use: dr rejoin`;
}

async function run(context: CommandContext, action: Action): Promise<void> {
  const { body, timeoutMs } = readArguments(context, action);
  const title = `dr ${action} ${body.centre}`;
  const { plan, quorumPlan } = await askForPlan(new Session(context, planMsMax, planningAdvice), action, body);
  // The quorum comes back before the stored plan begins, whose numbers `dr status` shows.
  const steps = plan.steps.map((step, at) => `  ${quorumPlan === null ? at + 1 : at}. ${step}`);
  if (plan.state === "new") context.print([...plan.findings, "Plan:", ...steps].join("\n"));
  else context.print(`${title} was confirmed earlier.`);
  if (context.isSet("dry-run")) return context.print("Dry run: nothing was changed.");
  if (plan.state === "new") await confirm(context, action, plan);

  const session = new Session(context, timeoutMs, () => `A plan that has started continues; repeat ${title} to follow it.`);
  if (quorumPlan !== null) session.report(`${quorumPlan.steps[0]}`);
  // A quorum recovery starts the promotion itself.
  const isStarted = plan.state !== "new" || (quorumPlan !== null && (await session.call("dr/quorum", body)) !== null);
  if (!isStarted) await session.call(`dr/${action}`, body);
  const { findings } = await followSteps(session, title);
  if (action === "promote") {
    const next = `Keep ${plan.other_centre} off until its data directories are empty. Then start it and run: dr rejoin ${plan.other_centre}`;
    return context.print([`Success! ${body.centre} serves all keys.`, ...findings, next].join("\n"));
  }
  const { primary, dr } = await followReplicas(session);
  context.print(`Success! The state is sync, with primary ${primary} and DR centre ${dr}.`);
  context.print(`Keep a majority of the pd-servers in ${primary}, or losing ${dr} stops the cluster.`);
}

/** A quorum can be lost between the two requests, so they are repeated together. */
async function askForPlan(session: Session, action: Action, body: object): Promise<{ plan: Plan; quorumPlan: Plan | null }> {
  for (;;) {
    const quorumPlan = action === "promote" ? await session.call<Plan | null>("dr/quorum/plan", body) : null;
    if (quorumPlan !== null) return { plan: quorumPlan, quorumPlan };
    const answer = await session.attempt(`dr/${action}/plan`, body);
    if ("value" in answer) return { plan: answer.value as Plan, quorumPlan };
    await session.pause(answer.problem);
  }
}

function planningAdvice(hasAnswered: boolean): string {
  const next = hasAnswered
    ? "The pd-server runs, but no leader is ready. Repeat the command; if this persists, check that a majority of the pd-servers run."
    : "Check that -u names a running pd-server.";
  return `This command changed nothing. ${next}`;
}

function readArguments(context: CommandContext, action: Action) {
  const [centre, ...rest] = context.args;
  if (centre === undefined || rest.length > 0) throw new CommandFailed(`Name one centre by its label value, as in: dr ${action} west`);
  const ids = context.isSet("also-failed") ? context.flag("also-failed").split(",") : [];
  if (!ids.every((id) => wholeNumber.test(id))) throw new CommandFailed("--also-failed takes store ids separated by commas, as in 4,5");
  if (!wholeNumber.test(context.flag("timeout"))) throw new CommandFailed("--timeout takes a number of seconds");
  const body = { centre, "also-failed": ids.map(Number), "as-primary": context.isSet("as-primary") };
  return { body, timeoutMs: Number(context.flag("timeout")) * 1000 };
}

async function confirm(context: CommandContext, action: Action, { other_centre }: Plan): Promise<void> {
  if (context.isSet("yes")) return;
  const phrase = action === "promote" ? `${other_centre} is off` : "yes";
  if (action === "promote")
    context.print(`This cannot be undone. From here a cut link looks like a dead centre: make sure that ${phrase} and stays off.`);
  const answer = await context.ask(`Type "${phrase}" to continue: `);
  if (answer?.trim().toLowerCase() !== phrase.toLowerCase())
    throw new CommandFailed(`Not confirmed; nothing was changed.${answer === null ? " To confirm without a prompt, add --yes." : ""}`);
}

async function followSteps(session: Session, title: string): Promise<FailoverStatus> {
  for (;;) {
    const status = await session.call<FailoverStatus | null>("dr/failover");
    if (status === null || `dr ${status.action} ${status.centre}` !== title)
      throw new CommandFailed(`${title} is not the cluster's latest plan; check with: dr status`);
    for (const line of [...status.steps.slice(0, status.steps_done + 1), ...status.warnings]) session.report(line);
    if (status.state === "failed") throw new CommandFailed(`${status.error}\nRemove the cause and repeat ${title}.`);
    if (status.state === "finished") return status;
    await session.pause(`${status.steps[status.steps_done]}`);
  }
}

async function followReplicas(session: Session): Promise<DrStatus> {
  session.report("Wait until the replicas are in place and the state is sync");
  for (let reportAtMs = reportMs; ;) {
    const isPlaced = (await session.call<string>("regions/replicated?startKey=&endKey=")) === "REPLICATED";
    const status = await session.call<DrStatus>("dr/status");
    if (isPlaced && status.state === "sync") return status;
    const progress = `${status.state}: ${status.state === "sync" ? "replicas are still moving" : status.next}`;
    if (session.elapsedMs >= reportAtMs) {
      session.report(progress);
      reportAtMs = session.elapsedMs + reportMs;
    }
    await session.pause(progress, 1000);
  }
}

/** What to do after the deadline, given whether a pd-server answered the last request. */
type Advice = (hasAnswered: boolean) => string;

/** Requests that outlast restarts and elections of the placement driver, up to one deadline. All of them are safe to repeat. */
class Session {
  readonly #context: CommandContext;
  readonly #startMs: number;
  readonly #limitMs: number;
  readonly #advice: Advice;
  readonly #reported = new Set<string>();
  #hasAnswered = false;

  constructor(context: CommandContext, limitMs: number, advice: Advice) {
    this.#context = context;
    this.#startMs = context.world.clock.monotonicMs();
    this.#limitMs = limitMs;
    this.#advice = advice;
  }

  get elapsedMs(): number {
    return this.#context.world.clock.monotonicMs() - this.#startMs;
  }

  /** Prints each line once. */
  report(line: string): void {
    if (!this.#reported.has(line)) this.#context.print(`[${(this.elapsedMs / 1000).toFixed(1).padStart(5)} s] ${line}`);
    this.#reported.add(line);
  }

  async pause(awaited: string, ms = pollMs): Promise<void> {
    if (this.elapsedMs >= this.#limitMs)
      throw new CommandFailed(`Stopped waiting after ${this.#limitMs / 1000} s: ${awaited}\n${this.#advice(this.#hasAnswered)}`);
    await this.#context.world.clock.sleep(ms, this.#context.signal);
  }

  async call<T>(path: string, body?: object): Promise<T> {
    for (const reportAtMs = this.elapsedMs + 2 * reportMs; ;) {
      const answer = await this.attempt(path, body);
      if ("value" in answer) return answer.value as T;
      if (this.elapsedMs > reportAtMs) this.report(`Waiting for the pd-server; start it if it has stopped (${answer.problem})`);
      await this.pause(answer.problem);
    }
  }

  /** With a body, the request is a POST. Returns a problem that may pass, and throws any other. */
  async attempt(path: string, body?: object): Promise<{ readonly value: unknown } | { readonly problem: string }> {
    this.#hasAnswered = true;
    const { status, text } = await this.#context
      .request(body ? "POST" : "GET", path, body && JSON.stringify(body))
      .catch((error: unknown) => {
        if (!(error instanceof NoEndpoint)) throw error;
        this.#hasAnswered = false;
        return { status: 503, text: error.message };
      });
    if (status === 200) return { value: JSON.parse(text) };
    const problem = text.startsWith('"') ? (JSON.parse(text) as string) : text.trim();
    if (status < 500 || problem.startsWith("[PD:dr:")) throw new CommandFailed(problem);
    return { problem };
  }
}
