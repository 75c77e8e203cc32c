import { hostErrors } from "../../errors/host-errors.ts";
import { operationErrors } from "../../errors/operation-errors.ts";
import { pdApi } from "../../members/pd-api.ts";
import { apiAddressesOf } from "../../members/readiness.ts";
import type { Cluster } from "../../run/cluster-store.ts";
import { reasonOf } from "../../run/failure.ts";
import { formatTable } from "../../run/table.ts";
import { checkConflicts } from "../../topology/conflicts.ts";
import { exportersOf, instancesOf } from "../../topology/instances.ts";
import { parseScaleOut, parseTopology } from "../../topology/parse.ts";
import type { Instance, Topology } from "../../topology/types.ts";
import type { Command, Context } from "../command.ts";
import { dryRunFlag, loginFlags } from "../flags.ts";
import { otherClusters, readUserFile } from "../gather.ts";
import { select, selectionFlags } from "../selection.ts";
import { type Finding, fail, pass } from "./finding.ts";
import { type Subject, survey } from "./survey.ts";

export const checkCommand: Command = {
  usage: "check <topology.yaml | cluster-name> [scale-out.yaml]",
  about: "Check hosts, and the ports between them, before or after a deployment",
  argCount: [1, 2],
  flags: [
    ...loginFlags,
    ...selectionFlags,
    { name: "cluster", kind: "bool", about: "The first argument names a deployed cluster" },
    { name: "enable-cpu", kind: "bool", about: "Require 16 cores" },
    { name: "enable-mem", kind: "bool", about: "Require 32 GiB of memory" },
    { name: "enable-disk", kind: "bool", about: "Measure durable writes to the data directories" },
    { name: "apply", kind: "bool", about: "Fix kernel settings, now and at every boot" },
    { name: "api-timeout", kind: "int", fallback: "10", about: "Seconds to wait for the placement driver" },
    { name: "tempdir", short: "t", kind: "string", about: "Ignored: the checks upload nothing", isHidden: true },
    dryRunFlag,
  ],
  run: check,
};

const colours = { Pass: "green", Warn: "yellow", Fail: "red" } as const;

async function check(context: Context): Promise<void> {
  const { output, flags, kind } = context;
  const subject = await (flags.bool("cluster") ? deployedSubject(context) : plannedSubject(context));
  const findings = await survey(context, subject);
  if (kind === "cluster" && subject.account === undefined)
    findings.push({ node: subject.cluster.name, ...(await checkRegions(context, subject.cluster)) });
  const count = (status: Finding["status"]) => findings.filter((each) => each.status === status).length;
  if (output.isJson) output.json({ result: findings.map(({ node, name, status, message }) => ({ node, name, status, message })) });
  else {
    // Problems come last, where a terminal still shows them.
    const sorted = Object.keys(colours).flatMap((status) => findings.filter((each) => each.status === status));
    const rows = sorted.map(({ node, name, status, message }) => [
      node,
      name,
      output.paint(colours[status], status),
      message.replaceAll(/\s+/g, " "),
    ]);
    output.print(formatTable(["Node", "Check", "Result", "Message"], rows));
    output.info(`Pass: ${count("Pass")}, Warn: ${count("Warn")}, Fail: ${count("Fail")}`);
  }
  if (count("Fail") > 0) throw hostErrors.checksFailed([count("Fail")]);
}

async function plannedSubject(context: Context): Promise<Subject> {
  const [file = "", second] = context.args;
  if (second !== undefined) throw operationErrors.usage(["a scale-out file needs a cluster's name and --cluster"]);
  if ((await context.clusters.names()).includes(file) && (await context.world.disk.stat(file))?.kind !== "file")
    throw operationErrors.usage([`${file} is a cluster, not a topology file; add --cluster`]);
  const topology = parseTopology(context.kind, await readUserFile(context, file), file);
  checkConflicts(topology, await otherClusters(context, ""));
  const cluster = { name: "", folder: "", meta: { user: topology.global.user, version: "", topology } };
  return { cluster, checked: selectWithExporters(context, topology), peers: [], account: await context.account() };
}

async function deployedSubject(context: Context): Promise<Subject> {
  const [, file] = context.args;
  const cluster = await context.cluster();
  const { topology } = cluster.meta;
  const deployed = [...instancesOf(topology), ...exportersOf(topology)];
  if (file === undefined) {
    const checked = selectWithExporters(context, topology);
    return { cluster, checked, peers: without(deployed, checked), account: undefined };
  }
  const { merged } = parseScaleOut(topology, await readUserFile(context, file), file);
  checkConflicts(merged, await otherClusters(context, cluster.name));
  return { cluster, checked: without(selectWithExporters(context, merged), deployed), peers: deployed, account: await context.account() };
}

function selectWithExporters({ flags }: Context, topology: Topology): Instance[] {
  const selected = select(flags, topology, { acceptsHosts: true });
  return [...selected, ...exportersOf(topology).filter(({ host }) => selected.some((each) => each.host === host))];
}

function without(instances: readonly Instance[], others: readonly Instance[]): Instance[] {
  const ids = new Set(others.map(({ id }) => id));
  return instances.filter(({ id }) => !ids.has(id));
}

async function checkRegions(context: Context, cluster: Cluster): Promise<Finding> {
  const http = await context.http(cluster, Math.max(1, context.flags.number("api-timeout")) * 1000);
  const pd = pdApi(http, apiAddressesOf(instancesOf(cluster.meta.topology), "pd"));
  const states = ["miss-peer", "pending-peer", "down-peer"] as const;
  try {
    const counts = await Promise.all(states.map((state) => pd.countRegions(state)));
    const problems = states.flatMap((state, index) => (counts[index] === 0 ? [] : `${counts[index]} ${state}`));
    return problems.length === 0
      ? pass("regions", "All regions are healthy.")
      : fail("regions", `Regions are not fully healthy: ${problems.join(", ")}`);
  } catch (error) {
    return fail("regions", reasonOf(error));
  }
}
