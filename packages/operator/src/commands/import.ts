import { join, resolve } from "node:path";
import { type ReadRemote, readDeployment, servicesOf } from "../ansible/deployment.ts";
import { type Inventory, parseInventory, remotePortOf } from "../ansible/inventory.ts";
import { operationErrors } from "../errors/operation-errors.ts";
import { topologyErrors } from "../errors/topology-errors.ts";
import { readIfPresent } from "../home/files.ts";
import { keepOriginalsStage, writeSourcesStage } from "../plan/import.ts";
import { quote } from "../remote/quote.ts";
import { readJournal } from "../run/journal.ts";
import { completeTopology } from "../topology/defaults.ts";
import type { Account, Command, Context } from "./command.ts";
import { deploy } from "./deploy.ts";
import { loginFlags } from "./flags.ts";
import { readUserFile } from "./gather.ts";

export const importCommand: Command = {
  usage: "import",
  about: "Take over a stopped DM 1.0 cluster from DM-Ansible",
  kinds: ["dm"],
  flags: [
    { name: "dir", short: "d", kind: "string", fallback: "./", about: "The DM-Ansible directory" },
    { name: "inventory", kind: "string", fallback: "inventory.ini", about: "The inventory in that directory" },
    { name: "rename", short: "r", kind: "string", about: "Name of the cluster (default: cluster_name in the inventory)" },
    { name: "cluster-version", short: "v", kind: "string", about: "Version to deploy (required)" },
    ...loginFlags.filter(({ name }) => name !== "user"),
  ],
  changes: true,
  run: importCluster,
};

async function importCluster(context: Context): Promise<void> {
  const { flags, output } = context;
  const version = flags.text("cluster-version");
  if (version === "") throw operationErrors.usage(["--cluster-version is required; `tiup list dm-master` shows the versions"]);
  const file = resolve(flags.text("dir"), flags.text("inventory"));
  const inventory = parseInventory(await readUserFile(context, file), file);
  const services = servicesOf(inventory, await findRemotePort(context));
  const name = flags.text("rename") || requiredVariable(inventory, "cluster_name");
  await claimName(context, name);
  const account = { user: requiredVariable(inventory, "ansible_user"), credential: (await context.account()).credential };
  const { topology, sources, warnings } = await readDeployment(inventory, services, account.user, remoteReader(context, name, account));
  for (const warning of warnings) output.warn(`Warning: ${warning}`);
  const stages = { firstStages: [keepOriginalsStage(topology)], extraStages: [writeSourcesStage(topology, sources)] };
  await deploy(context, { name, version, topology, account, takesOver: true, ...stages }).catch((error: unknown) => {
    const workaround = "If DM 1.0 is still running, stop it with `ansible-playbook stop.yml`. Then import again.";
    throw operationErrors.hostConflict.is(error) ? error.with({ workaround }) : error;
  });
  if (!context.isDryRun) output.info("The tasks are taken over at the first start. Check them with `tiup dmctl query-status`.");
}

function requiredVariable({ file, vars }: Inventory, key: string): string {
  const value = vars[key];
  if (!value) throw topologyErrors.ansible([file, `[all:vars] has no ${key}`]);
  return value;
}

async function claimName(context: Context, name: string): Promise<void> {
  const folder = context.clusters.folderOf(name);
  await context.lock(name);
  // An interrupted import has already replaced some of the files that a new one would read.
  const journal = await readJournal(context.world.disk, folder);
  if (journal !== null) throw operationErrors.unfinished([name, journal.command]);
  if (await context.clusters.exists(name)) throw operationErrors.nameTaken([name]);
}

/** From the first configuration file in Ansible's own search order. */
async function findRemotePort({ world, env, flags }: Context): Promise<string | undefined> {
  const personal = env["HOME"] && join(env["HOME"], ".ansible.cfg");
  for (const path of [env["ANSIBLE_CONFIG"], join(flags.text("dir"), "ansible.cfg"), personal, "/etc/ansible/ansible.cfg"]) {
    const text = path ? await readIfPresent(world.disk, path) : null;
    if (text !== null) return remotePortOf(text);
  }
  return undefined;
}

function remoteReader(context: Context, name: string, account: Account): ReadRemote {
  const meta = { user: account.user, version: "", topology: completeTopology("dm", {}) };
  const draft = { name, folder: context.clusters.folderOf(name), meta };
  return async (at, path) => {
    const { code, stdout, stderr } = await context.host(draft, at, account).run(`cat ${quote(path)}`, { signal: context.signal });
    if (code !== 0) throw topologyErrors.ansible([at.manageHost, stderr.trim()]);
    return stdout;
  };
}
