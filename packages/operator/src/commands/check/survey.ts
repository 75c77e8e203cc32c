/** Runs the checks on the hosts. A host that fails gets a row saying so, and the others are still checked. */

import { causeText } from "@skein/base";
import { hostErrors } from "../../errors/host-errors.ts";
import { type Group, groupsOf, hostKeyOf } from "../../plan/plan.ts";
import { type Host, mustRun } from "../../remote/host.ts";
import type { Cluster } from "../../run/cluster-store.ts";
import { asCoded, reasonOf } from "../../run/failure.ts";
import type { Instance } from "../../topology/types.ts";
import type { Account, Context } from "../command.ts";
import { mapConcurrently } from "../each-host.ts";
import { combine, type Finding, fail, pass, warn } from "./finding.ts";
import { instanceProbes } from "./instance-probes.ts";
import { connectSecondsMax, judgeRoutes, listenScript, routeProbe, routesBetween } from "./routes.ts";
import { judgeClock, serviceProbes, systemProbes } from "./system-probes.ts";

export interface Subject {
  readonly cluster: Cluster;
  readonly checked: readonly Instance[];
  /** Deployed instances that are not checked themselves, but must reach the checked ones and be reachable for them. */
  readonly peers: readonly Instance[];
  /** The first login to the checked hosts; undefined if their instances are deployed. */
  readonly account: Account | undefined;
}

export interface NodeFinding extends Finding {
  readonly node: string;
}

interface Visit {
  readonly host: Host;
  readonly group: Group;
  readonly findings: Finding[];
  isLost: boolean;
  zone?: string;
}

export async function survey(context: Context, subject: Subject): Promise<NodeFinding[]> {
  const { cluster, checked, peers, account } = subject;
  const visitsOf = (instances: readonly Instance[], as?: Account) =>
    groupsOf(instances, hostKeyOf).map(
      (group): Visit => ({ host: context.host(cluster, group[0], as), group, findings: [], isLost: false }),
    );
  const [visits, peerVisits] = [visitsOf(checked, account), visitsOf(peers)];
  await visitAll(context, visits, (visit) => inspect(context, subject, visit));
  compareZones(visits);

  await using listeners = new AsyncDisposableStack();
  if (account !== undefined) await visitAll(context, visits, (visit) => listen(context, visit, listeners));
  // A lost host has its own row; every route to it would only repeat that.
  const reached = visits.filter(({ isLost }) => !isLost).flatMap(({ group }) => group);
  await visitAll(context, [...visits, ...peerVisits], async (visit) => {
    const probe = routeProbe(routesBetween(visit.group, visits.includes(visit) ? [...reached, ...peers] : reached));
    visit.findings.push(...probe.judge(await mustRun(visit.host, probe.script, { signal: context.signal })));
  });
  const fromHere = await reachFromHere(context, reached);
  await listeners.disposeAsync();
  return [
    ...[...visits, ...peerVisits].flatMap(({ group, findings }) => findings.map((each) => ({ node: group[0].manageHost, ...each }))),
    ...fromHere.map((each) => ({ node: "this machine", ...each })),
  ];
}

async function visitAll(context: Context, visits: readonly Visit[], work: (visit: Visit) => Promise<void>): Promise<void> {
  await mapConcurrently(context, visits, async (visit) => {
    try {
      if (!visit.isLost) await work(visit);
    } catch (error) {
      visit.isLost = true;
      visit.findings.push(fail(hostErrors.sudoRefused.is(error) ? "sudo" : "ssh", `${reasonOf(error)}. ${asCoded(error).workaround}`));
    }
  });
}

async function inspect(context: Context, { cluster, account }: Subject, visit: Visit): Promise<void> {
  const { world, flags, signal } = context;
  const { topology } = cluster.meta;
  const isDeployed = account === undefined;
  const sudo = topology.global.systemd_mode === "system";
  const probe = combine([
    ...systemProbes({ cpu: flags.bool("enable-cpu"), memory: flags.bool("enable-mem") }),
    ...serviceProbes(topology.global),
    ...instanceProbes(topology, visit.group, { isDeployed, measuresDisk: flags.bool("enable-disk") }),
  ]);
  // The permissions of deployed instances have to be tested as their own user.
  for (const finding of probe.judge(await mustRun(visit.host, probe.script, { sudo: sudo && !isDeployed, signal })))
    visit.findings.push(flags.bool("apply") ? await applyFix(context, visit.host, finding) : finding);
  const sentMs = world.clock.nowMs();
  const [hostMs, zone = ""] = (await mustRun(visit.host, "date '+%s%3N %z'", { sudo, signal })).trim().split(" ");
  visit.findings.push(judgeClock(Number(hostMs), sentMs, world.clock.nowMs()));
  visit.zone = zone;
}

async function applyFix({ isDryRun, signal }: Context, host: Host, finding: Finding): Promise<Finding> {
  const { name, message, fix } = finding;
  if (fix === undefined) return finding;
  if (isDryRun) return { ...finding, message: `${message}; would run: ${fix}` };
  const { code, stderr } = await host.run(fix, { sudo: true, signal });
  return code === 0 ? pass(name, `fixed: ${message}`) : { ...finding, message: `${message}; the fix failed: ${stderr.trim()}` };
}

function compareZones(visits: readonly Visit[]): void {
  const known = visits.filter(({ zone }) => zone !== undefined);
  const [first] = known;
  for (const { zone, findings } of known)
    findings.push(
      zone === first?.zone
        ? pass("timezone", `UTC${zone}`)
        : warn("timezone", `UTC${zone}, but ${first?.group[0].manageHost} has UTC${first?.zone}`),
    );
}

async function listen({ world, flags }: Context, { host, group, findings }: Visit, listeners: AsyncDisposableStack): Promise<void> {
  const seconds = flags.number("wait-timeout");
  const endMs = world.clock.monotonicMs() + seconds * 1000;
  const pids = (
    await mustRun(
      host,
      listenScript(
        group.flatMap(({ ports }) => ports),
        seconds,
      ),
    )
  )
    .match(/\d+/g)
    ?.join(" ");
  listeners.defer(async () => {
    // After their time limit the IDs may belong to other processes.
    if (pids === undefined || world.clock.monotonicMs() > endMs) return;
    await host
      .run(`kill ${pids}; for pid in ${pids}; do while kill -0 $pid; do sleep 0.02; done; done`)
      .catch((error: unknown) => findings.push(warn("connectivity", `the test listeners stay for up to ${seconds} s: ${reasonOf(error)}`)));
  });
}

async function reachFromHere(context: Context, instances: readonly Instance[]): Promise<Finding[]> {
  const routes = instances.map(({ role, manageHost, statusPort }) => ({ role, host: manageHost, port: statusPort }));
  const answers = await mapConcurrently(context, routes, ({ host, port }) =>
    context.world.network.connect({ host, port, timeoutMs: connectSecondsMax * 1000 }).then((socket) => {
      socket.destroy();
      return "open";
    }, causeText),
  );
  return judgeRoutes(routes, answers);
}
