import { stripVTControlCharacters } from "node:util";
import { unlessAborted } from "@skein/base";
import type { MemberHttp } from "../../members/member-http.ts";
import { createStatusReader, findStrayWorkers } from "../../members/status.ts";
import { groupsOf, hostKeyOf } from "../../plan/plan.ts";
import { opennessOf } from "../../plan/tls.ts";
import { mustRun } from "../../remote/host.ts";
import type { Cluster } from "../../run/cluster-store.ts";
import { reasonOf } from "../../run/failure.ts";
import { readJournal } from "../../run/journal.ts";
import { instancesOf } from "../../topology/instances.ts";
import type { Instance } from "../../topology/types.ts";
import type { Command, Context } from "../command.ts";
import { select, selectionFlags } from "../selection.ts";
import { displayLabels } from "./labels.ts";
import { formatRows, formatSummary, summaryOf } from "./layout.ts";
import { type Observation, type Row, rowOf, warningsOf } from "./rows.ts";
import { parseServiceFacts, type ServiceFacts, serviceFactsScript } from "./service-facts.ts";

export const displayCommand: Command = {
  usage: "display <cluster-name>",
  about: "Show the instances of a cluster and their status",
  argCount: [1, 1],
  flags: [
    ...selectionFlags,
    { name: "version", kind: "bool", about: "Print only the cluster's version" },
    { name: "versions", kind: "bool", about: "Show the installed version of each instance" },
    { name: "uptime", kind: "bool", about: "Show how long each instance has been running" },
    { name: "process", kind: "bool", about: "Show memory use and resource limits" },
    { name: "numa", kind: "bool", about: "Show NUMA bindings" },
    { name: "manage-host", kind: "bool", about: "Show the addresses used for SSH" },
    { name: "json", kind: "bool", about: "Same as --format json" },
    { name: "status-timeout", kind: "int", fallback: "10", about: "Seconds to wait for a response from a host that accepts connections" },
    { name: "ssh-timeout", kind: "int", fallback: "2", about: "Seconds to wait for an SSH connection" },
  ],
  clusterFlags: [{ name: "labels", kind: "bool", about: "Show the stores with their labels, regions and capacity" }],
  run: display,
};

const previewIntervalMs = 250;

const timeoutMsOf = ({ flags }: Context) => Math.max(1, flags.number("status-timeout")) * 1000;

async function display(context: Context): Promise<void> {
  const { flags, output } = context;
  const cluster = await context.cluster();
  const { meta } = cluster;
  if (flags.bool("version")) return output.isJson ? output.json({ cluster_version: meta.version }) : output.print(meta.version);
  const selected = select(flags, meta.topology, { acceptsHosts: true }).toSorted(inTableOrder);
  const http = await context.http(cluster, timeoutMsOf(context));
  if (flags.bool("labels")) return displayLabels(output, http, cluster, selected);
  const [statuses, { facts, problems }, strays] = await unlessAborted(
    Promise.all([
      askMembers(context, cluster, http, selected),
      askHosts(context, cluster, selected),
      strayWarnings(cluster, http, selected),
    ]),
    context.signal,
  );
  const seen = selected.map((instance): Observation => ({ instance, status: statuses.get(instance), facts: facts.get(instance) }));
  const rows = seen.map((each) => rowOf(meta, each));
  const warnings = [
    ...problems,
    ...seen.flatMap((each) => warningsOf(meta, each)),
    ...strays,
    ...opennessOf(cluster.name, meta.topology),
    ...(await pendingWork(context, cluster, rows)),
  ];
  const summary = summaryOf(cluster, rows);
  if (output.isJson) return output.json({ cluster_meta: summary, instances: rows, warnings });
  output.print([formatSummary(output, summary), formatRows(output, flags, rows), `Total nodes: ${rows.length}`].join("\n"));
  for (const warning of warnings) output.warn(output.paint("yellow", warning));
}

/** While some members are slow to respond, a terminal shows the others. */
async function askMembers({ world, output, flags }: Context, { meta }: Cluster, http: MemberHttp, selected: readonly Instance[]) {
  const statusOf = createStatusReader(http, instancesOf(meta.topology));
  const statuses = new Map<Instance, string | undefined>();
  const preview = () => {
    const rows = selected.map((instance) => rowOf(meta, { instance, status: statuses.get(instance) ?? "..." }));
    output.status(stripVTControlCharacters(formatRows(output, flags, rows)).split("\n"));
    timer = world.clock.timer(previewIntervalMs, preview);
  };
  let timer = world.clock.timer(previewIntervalMs, preview);
  try {
    await Promise.all(selected.map(async (instance) => statuses.set(instance, await statusOf(instance))));
    return statuses;
  } finally {
    timer.cancel();
  }
}

/** All hosts at once, whatever `--concurrency` says, so that the timeouts of dead hosts do not add up. */
async function askHosts(context: Context, cluster: Cluster, selected: readonly Instance[]) {
  const facts = new Map<Instance, ServiceFacts | undefined>();
  const problems: string[] = [];
  await Promise.all(
    groupsOf(selected, hostKeyOf).map(async (group) => {
      try {
        const script = serviceFactsScript(cluster.meta.topology, group);
        const found = parseServiceFacts(await mustRun(context.host(cluster, group[0]), script, { timeoutMs: timeoutMsOf(context) }));
        for (const [index, instance] of group.entries()) facts.set(instance, found[index]);
      } catch (error) {
        problems.push(`Not inspected: ${reasonOf(error)}`);
      }
    }),
  );
  return { facts, problems: problems.toSorted() };
}

async function strayWarnings({ meta }: Cluster, http: MemberHttp, selected: readonly Instance[]): Promise<string[]> {
  if (!selected.some(({ role }) => role === "dm-worker")) return [];
  return (await findStrayWorkers(http, instancesOf(meta.topology))).map(
    ({ name, stage }) =>
      `Drift: dm-worker ${name} (${stage}) is not in the topology; if it was scaled in, remove its service, then run \`prune\``,
  );
}

async function pendingWork({ world, kind }: Context, { name, folder }: Cluster, rows: readonly Row[]): Promise<string[]> {
  const notes: string[] = [];
  const command = (verb: string) => `\`tiup ${kind} ${verb} ${name}\``;
  try {
    const journal = await readJournal(world.disk, folder);
    if (journal !== null)
      notes.push(`Unfinished: \`${journal.command}\`; unless it is still running, use ${command("resume")} or ${command("rollback")}`);
  } catch (error) {
    notes.push(`Unfinished: ${reasonOf(error)}`);
  }
  const tombstones = rows.filter(({ status }) => status === "Tombstone").map(({ id }) => id);
  if (tombstones.length > 0) notes.push(`Tombstones: remove ${tombstones.join(", ")} with ${command("prune")}`);
  return notes;
}

function inTableOrder(a: Instance, b: Instance): number {
  const keyOf = ({ role, host, ports }: Instance) => `${role} ${host} ${ports.join("/")}`;
  return keyOf(a) < keyOf(b) ? -1 : 1;
}
