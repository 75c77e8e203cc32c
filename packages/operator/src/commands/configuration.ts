/** `show-config` and `edit-config`. Neither contacts a host. */
import { join } from "node:path";
import { isCodedError, parseYaml } from "@skein/base";
import { structuredPatch } from "diff";
import { topologyErrors } from "../errors/topology-errors.ts";
import { writeText } from "../home/files.ts";
import type { Cluster } from "../run/cluster-store.ts";
import { reasonOf } from "../run/failure.ts";
import type { Output } from "../run/output.ts";
import { formatTopology } from "../topology/meta.ts";
import { parseEdited } from "../topology/parse.ts";
import type { Meta } from "../topology/types.ts";
import type { Command, Context } from "./command.ts";
import { readUserFile } from "./gather.ts";
import { loadRenderInputs } from "./render-inputs.ts";

export const showConfigCommand: Command = {
  usage: "show-config <cluster-name>",
  about: "Print the stored topology",
  argCount: [1, 1],
  run: async (context) => printYaml(context.output, formatTopology((await context.cluster()).meta.topology)),
};

export const editConfigCommand: Command = {
  usage: "edit-config <cluster-name>",
  about: "Edit the stored topology with $EDITOR; reload applies it",
  argCount: [1, 1],
  flags: [{ name: "topology-file", kind: "string", about: "Take the new topology from this file instead of an editor" }],
  changes: true,
  run: async (context) => {
    const { flags, output, kind } = context;
    const cluster = await context.cluster();
    const file = flags.text("topology-file");
    const meta = await (flags.has("topology-file")
      ? accept(context, cluster, await readUserFile(context, file), file)
      : edit(context, cluster));
    const changes = changedLines(output, cluster.meta, meta);
    if (changes.length === 0) return output.info("Nothing changed.");
    if (output.isJson) output.json({ changes });
    else output.print(changes.join("\n"));
    if (context.isDryRun) return;
    await context.prompts.confirm("", "Do you want to apply the change?");
    await context.clusters.save(cluster.name, meta);
    output.info(`Applied successfully. Run \`tiup ${kind} reload ${cluster.name} [-N <nodes>] [-R <roles>]\` to send it to the hosts.`);
  },
};

export function printYaml(output: Output, yaml: string): void {
  const withoutBigints = (_key: string, value: unknown) => (typeof value === "bigint" ? String(value) : value);
  output.print(output.isJson ? JSON.stringify(parseYaml(yaml, "topology"), withoutBigints, 2) : yaml);
}

async function accept({ world }: Context, cluster: Cluster, text: string, file: string): Promise<Meta> {
  const meta = { ...cluster.meta, topology: parseEdited(cluster.meta.topology, text, file) };
  // A missing local file would otherwise surface in the next command that writes to a host.
  await loadRenderInputs(world, { ...cluster, meta }, { isDryRun: true });
  return meta;
}

/** After a mistake the editor reopens with the user's text. Saving the same mistake again gives up. */
async function edit(context: Context, cluster: Cluster): Promise<Meta> {
  const { world, output, prompts } = context;
  const file = join(cluster.folder, `edit-${Buffer.from(world.random.bytes(4)).toString("hex")}.yaml`);
  const stored = formatTopology(cluster.meta.topology);
  await writeText(world.disk, file, stored, 0o600);
  await using _file = { [Symbol.asyncDispose]: () => world.disk.remove(file) };
  for (let refused: string | undefined; ;) {
    await runEditor(context, file);
    const text = await readUserFile(context, file);
    try {
      return text === stored ? cluster.meta : await accept(context, cluster, text, "topology");
    } catch (error) {
      if (!isCodedError(error) || text === refused || context.flags.bool("yes")) throw error;
      output.warn(reasonOf(error));
      if (!/^\s*(y|yes)?\s*$/i.test((await prompts.ask("Do you want to continue editing? [Y/n]: ")) ?? "n")) throw error;
      refused = text;
    }
  }
}

/** EDITOR is a shell command by convention, such as `code --wait`. */
async function runEditor({ world, env }: Context, file: string): Promise<void> {
  const editor = env["EDITOR"] || "vi";
  const { code, signal } = await world.processes.spawn("sh", ["-c", `${editor} "$1"`, "sh", file], { inheritStdio: true }).exited;
  if (code !== 0) throw topologyErrors.editor([editor, signal ?? `exit code ${code}`]);
}

function changedLines(output: Output, before: Meta, after: Meta): string[] {
  const { hunks } = structuredPatch("", "", formatTopology(before.topology), formatTopology(after.topology), "", "", { context: 10 });
  return hunks
    .flatMap(({ newStart, lines }) => [`@@ line ${newStart}`, ...lines])
    .map((line) => line.replace(/(password: ).*/, "$1******"))
    .map((line) => (/^[+-]/.test(line) ? output.paint(line.startsWith("+") ? "green" : "red", line) : line));
}
