/** What upgrade, patch, reload and tls share. */
import { type Flag, parseDuration } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { forced, type Plan } from "../plan/plan.ts";
import { isCoordinator } from "../plan/roles.ts";
import { type Change, planRollout, type Rollout } from "../plan/rolling.ts";
import type { Cluster } from "../run/cluster-store.ts";
import { carryOutReversibly } from "./carry-out.ts";
import type { Context, Flags } from "./command.ts";
import { onFailureFlag, transferTimeoutFlag } from "./flags.ts";
import { findLeader, surveyHosts } from "./gather.ts";

export const rollFlags: readonly Flag[] = [
  onFailureFlag,
  transferTimeoutFlag,
  { name: "force", kind: "bool", about: "Do not move leaders or check availability, and continue past failures" },
];

export const offlineFlag: Flag = { name: "offline", kind: "bool", about: "Change stopped instances; fails if one is running" };

export function hookFlags(event: "upgrade" | "restart"): Flag[] {
  return [
    { name: `pre-${event}-script`, kind: "string", about: "Command to run on the host before each restart, with $NODE and $ROLE" },
    { name: `post-${event}-script`, kind: "string", about: "Command to run on the host after each restart, with $NODE and $ROLE" },
  ];
}

export async function rollOut(context: Context, cluster: Cluster, change: Change, success: string): Promise<void> {
  const isForced = context.flags.bool("force");
  const plan = await prepareRollout(context, cluster, change, { movesLeaders: !isForced });
  await carryOutReversibly(context, cluster, isForced ? forced(plan) : plan, { success });
}

export async function prepareRollout(
  context: Context,
  cluster: Cluster,
  change: Change,
  options: Pick<Rollout, "movesLeaders">,
): Promise<Plan> {
  const { flags } = context;
  const hooks = hooksOf(flags);
  const stopped = new Set((await surveyHosts(context, cluster, change.instances)).flatMap((host) => host.stopped));
  const running = change.instances.filter(({ id }) => !stopped.has(id));
  if (flags.bool("offline") && running[0] !== undefined) throw operationErrors.stillRunning([`${running[0].role} ${running[0].id}`]);
  if (!flags.bool("offline") && stopped.size > 0)
    context.output.warn(`Warning: these instances are stopped and will stay stopped: ${[...stopped].join(", ")}`);
  return planRollout({
    ...change,
    ...options,
    meta: cluster.meta,
    stopped,
    hooks,
    // The leader only affects the order, and the change may be the repair for a cluster that has none.
    leader: running.some(isCoordinator) ? await findLeader(context, cluster).catch(() => undefined) : undefined,
    checksConfig: !flags.bool("ignore-config-check"),
  });
}

function hooksOf(flags: Flags): Rollout["hooks"] {
  const script = (when: string) => flags.text(`${when}-upgrade-script`) || flags.text(`${when}-restart-script`);
  const pauseMs = parseDuration(flags.text("restart-timeout") || "0");
  if (pauseMs === null || pauseMs < 0) throw operationErrors.usage(["--restart-timeout must be a duration such as 30s"]);
  return { before: script("pre"), after: script("post"), pauseMs };
}
