import { operationErrors } from "../errors/operation-errors.ts";
import { cleanStage } from "../plan/clean.ts";
import { describeStep } from "../plan/describe.ts";
import { isStore } from "../plan/roles.ts";
import { planStop } from "../plan/services.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance } from "../topology/types.ts";
import { carryOut } from "./carry-out.ts";
import type { Command, Context, Flags } from "./command.ts";
import { surveyHosts } from "./gather.ts";
import { markRootAsNew } from "./initialize-root.ts";
import { checkNodes, checkRoles } from "./selection.ts";

export const cleanCommand: Command = {
  usage: "clean <cluster-name>",
  about: "Stop the cluster and delete its data or logs",
  kinds: ["cluster"],
  argCount: [1, 1],
  flags: [
    { name: "all", kind: "bool", about: "Delete data and logs, except audit logs" },
    { name: "data", kind: "bool", about: "Delete data" },
    { name: "log", kind: "bool", about: "Delete logs, except audit logs" },
    { name: "audit-log", kind: "bool", about: "Delete the audit logs of tidb" },
    { name: "ignore-node", kind: "strings", about: "Keep the files of these instances or hosts" },
    { name: "ignore-role", kind: "strings", about: "Keep the files of these roles" },
  ],
  changes: true,
  run: clean,
};

const namesOf = ({ id, host, manageHost }: Instance) => [id, host, manageHost];

async function clean(context: Context): Promise<void> {
  const { flags } = context;
  const all = flags.bool("all");
  const parts = { data: all || flags.bool("data"), logs: all || flags.bool("log"), auditLogs: flags.bool("audit-log") };
  if (!Object.values(parts).includes(true)) throw operationErrors.usage(["say what to delete: --all, --data, --log or --audit-log"]);
  const cluster = await context.cluster();
  const { topology } = cluster.meta;
  const instances = instancesOf(topology);
  const [nodes, roles] = [keptList(flags, "ignore-node"), keptList(flags, "ignore-role")];
  checkNodes(instances.flatMap(namesOf), nodes);
  checkRoles(context.kind, roles);
  const isIgnored = (one: Instance) => roles.includes(one.role) || namesOf(one).some((name) => nodes.includes(name));
  const stage = cleanStage(topology, { ...parts, isIgnored });
  const deletions = new Set(stage.jobs.flatMap(({ label, steps }) => steps.map((step) => `  ${label}: ${describeStep(step)}`)));
  await context.prompts.confirm([`Will stop the whole cluster ${cluster.name} and then:`, ...deletions].join("\n"));
  // A member that kept its data could not rejoin the others, so nothing starts unless every host answers.
  await surveyHosts(context, cluster, instances);
  const success = `Cleaned cluster \`${cluster.name}\` successfully; it stays stopped until \`tiup cluster start ${cluster.name}\``;
  await carryOut(context, cluster, [...planStop(topology, instances), stage], { success });
  if (parts.data && !instances.some((one) => isStore(one) && isIgnored(one))) await markRootAsNew(context, cluster);
}

/** `--ignore-node "$UNSET"` must not delete what it was meant to keep. */
function keptList(flags: Flags, name: string): readonly string[] {
  if (flags.has(name) && flags.list(name).length === 0) throw operationErrors.usage([`--${name} is empty`]);
  return flags.list(name);
}
