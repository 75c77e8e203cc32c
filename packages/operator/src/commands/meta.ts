/** Backups of a cluster's folder on the control machine: topology, SSH keys, certificates and kept patches. */
import { join, resolve } from "node:path";
import type { World } from "@skein/base";
import { topologyErrors } from "../errors/topology-errors.ts";
import { buildAtomically, exists, readIfPresent } from "../home/files.ts";
import { reasonOf } from "../run/failure.ts";
import { parseMeta } from "../topology/meta.ts";
import type { Meta } from "../topology/types.ts";
import type { Command, Context } from "./command.ts";

export const metaCommand: Command = {
  usage: "meta",
  about: "Back up or restore a cluster's metadata and keys",
  subcommands: [
    {
      usage: "backup <cluster-name>",
      about: "Write the cluster's metadata and keys to an archive",
      argCount: [1, 1],
      flags: [{ name: "file", kind: "string", about: "Path of the archive (default: a dated name in the current directory)" }],
      run: backUp,
    },
    {
      usage: "restore <cluster-name> <backup-file>",
      about: "Replace the cluster's metadata and keys with those of an archive",
      argCount: [2, 2],
      changes: true,
      allowsUnfinished: true,
      run: restore,
    },
  ],
};

/** The journal of an unfinished operation would be out of date by the time it is restored. */
const excluded = ["./cache", "./config-cache", "./operation*.json"];

async function backUp(context: Context): Promise<void> {
  const { world } = context;
  const { name, folder } = await context.cluster();
  await context.lock(name);
  const file = resolve(context.flags.text("file") || `tiup-cluster_${name}_metabackup_${timestamp(world)}.tar.gz`);
  await buildAtomically(world, file, async (temporary) => {
    // Created first, so that the keys are never readable by others.
    await using archive = await world.disk.open(temporary, { create: true, mode: 0o600 });
    await tar(world, folder, ["-czf", temporary, ...excluded.map((path) => `--exclude=${path}`), "."]);
    await archive.sync();
  });
  context.output.info(`Backed up the metadata of cluster \`${name}\` to ${file}. It contains the cluster's private keys.`);
}

async function restore(context: Context): Promise<void> {
  const { world, output, storage } = context;
  const { disk } = world;
  const [name = "", file = ""] = context.args;
  const folder = context.clusters.folderOf(name);
  const label = `${name}-${timestamp(world)}`;
  const [unpacked, replaced] = [join(storage, `restoring-${label}`), join(storage, `replaced-${label}`)];
  await disk.makeFolder(unpacked, { mode: 0o700 });
  await using _unpacked = { [Symbol.asyncDispose]: () => disk.remove(unpacked, { recursive: true }) };
  const { version, topology } = await unpack(context, file, unpacked).catch((error: unknown) => {
    throw topologyErrors.backup([file, reasonOf(error)]);
  });
  output.info(`Will restore ${folder} from ${file}: version ${version}, ${topology.servers.length} instances.`);
  if (context.isDryRun) return;
  if (await exists(disk, folder)) {
    // Scripts answer with this exact sentence, doubled word included.
    const sentence = "Yes, I know my cluster meta will be be overridden.";
    await context.prompts.confirmSentence(`This replaces the topology and keys of cluster ${name}.`, sentence);
    await disk.rename(folder, replaced);
    output.info(`The previous metadata is kept in ${replaced}.`);
  }
  await buildAtomically(world, folder, (temporary) => disk.rename(unpacked, temporary));
  output.info(`Restored the metadata of cluster \`${name}\` successfully`);
}

async function unpack({ world, kind }: Context, file: string, folder: string): Promise<Meta> {
  await tar(world, folder, ["--no-same-owner", "-xzf", resolve(file)]);
  const text = await readIfPresent(world.disk, join(folder, "meta.yaml"));
  if (text === null) throw new Error("it contains no meta.yaml");
  await world.processes.run("find", [folder, "!", "-type", "l", "-exec", "sync", "{}", "+"]);
  return parseMeta(kind, text, "meta.yaml");
}

async function tar({ processes }: World, cwd: string, args: readonly string[]): Promise<void> {
  const { code, stderr } = await processes.run("tar", args, { cwd });
  if (code !== 0) throw new Error(stderr.trim().split("\n", 1)[0]);
}

/** Without colons, which tar takes for the end of a host name. */
function timestamp({ clock }: World): string {
  return new Date(clock.nowMs()).toISOString().replaceAll(":", "-");
}
