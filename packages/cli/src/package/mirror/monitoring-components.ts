/** Prometheus and its companions, repackaged from Debian so that they run from any folder. */
import { join } from "node:path";
import type { World } from "@skein/base";
import { ruleFiles } from "@skein/dashboard";
import { checkoutFolder } from "@skein/servers";
import { script } from "../installation.ts";
import { filesAt, inFolder, type PackedFile } from "../tarball.ts";
import { type Component, textFiles } from "./component.ts";
import { debianTree } from "./debian.ts";

const program = (tree: string, name: string, path = name): PackedFile => ({ path, source: join(tree, "usr/bin", name), isProgram: true });

function repackaged(name: string, debianName: string, contents: (world: World, tree: string) => Promise<PackedFile[]>): Component {
  return {
    name,
    entry: `${name}/${name}`,
    description: `Debian's build of ${debianName}`,
    files: async (world) => {
      const tree = await debianTree(world, debianName);
      return inFolder(name, [
        ...(await contents(world, tree)),
        { path: "copyright", source: join(tree, "usr/share/doc", debianName, "copyright") },
        { path: "LICENSE", source: join(checkoutFolder, "LICENSE") }, // Apache 2.0, which the copyright file only refers to
      ]);
    },
  };
}

const versionOf = (debianName: string) => async (world: World) => {
  const { stdout, stderr } = await world.processes.run(join(await debianTree(world, debianName), "usr/bin", debianName), ["--version"]);
  const version = /version (\d+\.\d+\.\d+)/.exec(stdout + stderr)?.[1];
  if (version === undefined) throw new Error(`${debianName} does not report its version: ${stderr}`);
  return `v${version}`;
};

const exporter = (name: string, debianName: string): Component => ({
  ...repackaged(name, debianName, async (_, tree) => [program(tree, debianName, name)]),
  ownVersion: versionOf(debianName),
});

async function prometheusFiles(world: World, tree: string): Promise<PackedFile[]> {
  const hasPromtool = (await world.disk.stat(join(tree, "usr/bin/promtool"))) !== null;
  return [
    program(tree, "prometheus"),
    program(hasPromtool ? tree : await debianTree(world, "promtool"), "promtool"),
    ...textFiles(ruleFiles()),
  ];
}

/**
 * Debian's build cannot start without its templates, whose folder is compiled in and has no flag. The path is overwritten
 * with one of the same length, which the launcher points at the packaged copy.
 */
async function alertmanagerFiles(world: World, tree: string): Promise<PackedFile[]> {
  const compiledIn = "/usr/share/prometheus/alertmanager";
  const relocated = "/proc/self/fd/9";
  const content = Buffer.from(await world.disk.readFile(join(tree, "usr/bin/prometheus-alertmanager")));
  for (let at = content.indexOf(compiledIn); at !== -1; at = content.indexOf(compiledIn, at))
    content.write(relocated.padEnd(compiledIn.length, "/"), at);
  return [
    script(
      "alertmanager",
      `# Skein has replaced ${compiledIn} with ${relocated} in this program.`,
      'exec "$here/libexec/alertmanager" "$@" 9<"$here/share"',
    ),
    { path: "libexec/alertmanager", content, isProgram: true },
    program(tree, "amtool"),
    ...(await filesAt(world.disk, join(tree, compiledIn), "share")),
  ];
}

export const monitoringComponents: readonly Component[] = [
  repackaged("prometheus", "prometheus", prometheusFiles),
  { ...repackaged("alertmanager", "prometheus-alertmanager", alertmanagerFiles), ownVersion: versionOf("prometheus-alertmanager") },
  exporter("node_exporter", "prometheus-node-exporter"),
  exporter("blackbox_exporter", "prometheus-blackbox-exporter"),
];
