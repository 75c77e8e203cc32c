import { resolve } from "node:path";
import { operationErrors } from "../errors/operation-errors.ts";
import type { Package } from "../plan/files.ts";
import { rolesIn } from "../plan/roles.ts";
import { saveMetaStage } from "../plan/save.ts";
import { entryOf } from "../render/render.ts";
import { withFields } from "../topology/change.ts";
import type { Instance } from "../topology/types.ts";
import type { Command, Context } from "./command.ts";
import { offlineFlag, rollFlags, rollOut } from "./roll-out.ts";
import { describeSelection, select, selectionFlags } from "./selection.ts";

export const patchCommand: Command = {
  usage: "patch <cluster-name> <package-path>",
  about: "Install a package over one role's programs, restarting instances one by one",
  argCount: [2, 2],
  flags: [
    ...selectionFlags,
    ...rollFlags,
    offlineFlag,
    { name: "overwrite", kind: "bool", about: "Also use the package in future scale-outs" },
  ],
  changes: true,
  run: async (context) => {
    const { flags } = context;
    if (!flags.has("node") && !flags.has("role")) throw operationErrors.usage(["name the instances to patch with -R or -N"]);
    const cluster = await context.cluster();
    const { name, meta } = cluster;
    const instances = select(flags, meta.topology);
    const { role } = instances[0] as Instance;
    if (rolesIn(instances) !== role) throw operationErrors.usage([`a patch is for one role, but the selection has ${rolesIn(instances)}`]);
    const patch = await inspectPatch(context, resolve(context.args[1] ?? ""), entryOf(role));
    await context.prompts.confirm(`Will patch the cluster ${name} with ${patch.path}, ${describeSelection(flags)}.`);
    const topology = withFields(
      meta.topology,
      instances.map(({ id }) => id),
      { patched: true },
    );
    const keep = flags.bool("overwrite") ? [{ kind: "keep-patch", from: patch.path, component: role } as const] : [];
    const change = { instances, packagesOf: () => [patch], conclusion: [saveMetaStage({ ...meta, topology }, ...keep)] };
    await rollOut(context, cluster, change, `Patched cluster \`${name}\` successfully`);
  },
};

async function inspectPatch({ world, signal }: Context, path: string, entry: string | undefined): Promise<Package> {
  const refuse = (problem: string) => operationErrors.badPatch([path, problem]);
  const facts = await world.disk.stat(path);
  if (facts?.kind !== "file") throw refuse("there is no such file");
  const { code, stdout, stderr } = await world.processes.run("tar", ["-tvzf", path], { signal, outputLimitBytes: 32 * 2 ** 20 });
  signal.throwIfAborted();
  if (code !== 0) throw refuse(stderr.trim().split("\n", 1).join());
  if (entry !== undefined) {
    const line = stdout.split("\n").find((each) => each.split(/\s+/)[5]?.replaceAll(/^\.\/|\/$/g, "") === entry);
    if (line === undefined) throw refuse(`it does not contain ${entry}`);
    if (!/^[-h]r.[xs]/.test(line)) throw refuse(`${entry} is not an executable file`);
  }
  return { path, sizeBytes: facts.sizeBytes };
}
