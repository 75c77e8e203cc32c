/** From a plan to its effect, or with `--dry-run` to its description. */
import { operationErrors } from "../errors/operation-errors.ts";
import { formatSummary, summarize } from "../plan/describe.ts";
import { forced, type Plan, type Target } from "../plan/plan.ts";
import { type Cluster, nextKeyFileOf } from "../run/cluster-store.ts";
import { createDiagnosis } from "../run/diagnosis.ts";
import {
  beginJournal,
  beginning,
  type Journal,
  type Operation,
  operationFile,
  type Position,
  readJournal,
  savePosition,
} from "../run/journal.ts";
import { MemberSteps } from "../run/member-steps.ts";
import { runJournallingEnd, runOperation, turned } from "../run/operation.ts";
import { performJob } from "../run/perform.ts";
import { createProgress } from "../run/progress.ts";
import { type Runner, routeOf, runPlan } from "../run/runner.ts";
import { exportersOf, instancesOf } from "../topology/instances.ts";
import { formatMeta, parseMeta } from "../topology/meta.ts";
import { deployAccount } from "./access.ts";
import type { Account, Context } from "./command.ts";
import { transferTimeoutFlag } from "./flags.ts";

export interface CarryOptions {
  readonly success: string;
  /** The plan continues after saving metadata with which the command could not be repeated. */
  readonly journalsEnd?: boolean;
  /** For first logins, in place of the one that the flags describe. */
  readonly account?: Account | undefined;
}

export const apiTimeoutMs = 5000;

/** For plans that are simply repeated after a failure. `cluster` holds every instance that the plan mentions. */
export async function carryOut(context: Context, cluster: Cluster, plan: Plan, options: CarryOptions): Promise<void> {
  if (context.isDryRun) return show(context, plan);
  if (context.signal.aborted) throw operationErrors.interrupted([]);
  const runner = await runnerFor(context, cluster, plan, options.account);
  if (options.journalsEnd)
    await runJournallingEnd(runner, context.world.disk, cluster.folder, operationOf(context, cluster, plan, options));
  else await runPlan(runner, plan);
  context.output.info(options.success);
}

/** Keeps a journal, so that the plan can be resumed or undone. With `stageCount`, it is left unfinished after that many stages. */
export async function carryOutReversibly(
  context: Context,
  cluster: Cluster,
  plan: Plan,
  options: CarryOptions & { readonly stageCount?: number },
): Promise<void> {
  const part = plan.slice(0, options.stageCount);
  if (context.isDryRun) return show(context, part);
  if (context.signal.aborted) throw operationErrors.interrupted([]);
  const { disk } = context.world;
  const earlier = await readJournal(disk, cluster.folder);
  if (earlier !== null) throw operationErrors.unfinished([cluster.name, earlier.command]);
  const runner = await runnerFor(context, cluster, plan, options.account);
  const operation = operationOf(context, cluster, plan, options);
  await beginJournal(disk, cluster.folder, operation);
  if (part.length === plan.length) return finish(context, cluster, runner, { ...operation, position: beginning }, "forward");
  const save = (position: Position) => savePosition(disk, cluster.folder, position);
  await runPlan(runner, part, beginning, save);
  await save({ direction: "forward", stage: part.length - 1, done: [...(part.at(-1)?.jobs.keys() ?? [])] });
}

/** Completes or undoes the unfinished operation of the cluster that the first argument names. */
export async function continueOperation(context: Context, direction: Position["direction"]): Promise<void> {
  const [name = ""] = context.args;
  const folder = context.clusters.folderOf(name);
  const journal = await readJournal(context.world.disk, folder);
  if (journal === null) throw operationErrors.nothingUnfinished([(await context.cluster()).name]);
  const plan = context.flags.bool("force") ? forced(journal.plan) : journal.plan;
  const remaining = routeOf(plan, turned(journal, direction)).map(({ stage }) => stage);
  if (context.isDryRun) return show(context, remaining);
  await context.prompts.confirm(`Will ${direction === "forward" ? "resume" : "roll back"} \`${journal.command}\`.`);
  const cluster = { name, folder, meta: parseMeta(context.kind, journal.metaText, operationFile) };
  await finish(context, cluster, await runnerFor(context, cluster, remaining), { ...journal, plan }, direction);
}

async function finish(
  context: Context,
  cluster: Cluster,
  runner: Runner,
  journal: Journal,
  direction: Position["direction"],
): Promise<void> {
  await runOperation(runner, context.world.disk, cluster.folder, journal, {
    direction,
    rollsBackOnFailure: context.flags.text("on-failure") === "rollback",
    commandFor: (verb) => `tiup ${context.kind} ${verb} ${cluster.name}`,
  });
  context.output.info(direction === "forward" ? journal.success : `Rolled back \`${journal.command}\``);
}

function operationOf({ commandLine, identity }: Context, { meta }: Cluster, plan: Plan, { success }: CarryOptions): Operation {
  return { command: commandLine, identity, metaText: formatMeta(meta), plan, success };
}

function show({ output, flags }: Context, plan: Plan): void {
  const summary = summarize(plan, flags.number("concurrency"));
  if (output.isJson) output.json(summary);
  else output.print(formatSummary(summary));
}

async function runnerFor(context: Context, cluster: Cluster, plan: Plan, given?: Account): Promise<Runner> {
  const { world, flags, signal, clusters } = context;
  const { topology } = cluster.meta;
  const needsAccount = plan.some(({ jobs }) => jobs.some(({ target }) => target?.firstLogin));
  const account = given ?? (needsAccount ? await context.account(topology) : undefined);
  const hostOf = (target: Target) =>
    context.host(cluster, target, target.usesNextKey ? deployAccount(cluster, nextKeyFileOf(cluster)) : target.firstLogin && account);
  const progress = createProgress(world.clock, context.output);
  const waitMs = flags.number("wait-timeout") * 1000;
  const members = new MemberSteps({
    clock: world.clock,
    http: await context.http(cluster, apiTimeoutMs),
    instances: [...instancesOf(topology), ...exportersOf(topology)],
    diagnosis: createDiagnosis(topology, hostOf),
    waitMs,
    transferMs: Number(flags.text("transfer-timeout") || transferTimeoutFlag.fallback) * 1000,
    signal,
    warn: (message) => progress.warn(message),
  });
  return {
    clock: world.clock,
    progress,
    concurrency: flags.number("concurrency"),
    signal,
    perform: (job, report) => performJob({ world, cluster, clusters, members, hostOf, waitMs }, job, report),
  };
}
