import { dirname, join } from "node:path";
import type { World } from "@skein/base";
import { dashboardFiles, ruleFiles } from "@skein/dashboard";
import { installationFiles, launcher, script } from "../installation.ts";
import { inFolder, type PackedFile } from "../tarball.ts";
import { type Component, textFiles } from "./component.ts";
import { debianTree } from "./debian.ts";

const needsEtcd = ["dm-master", "pd-server", "tiup"];

async function etcdFiles(world: World): Promise<PackedFile[]> {
  const tree = await debianTree(world, "etcd-server");
  return [
    { path: "libexec/etcd", source: join(tree, "usr/bin/etcd"), isProgram: true },
    { path: "lib/LICENSE.etcd", source: join(tree, "usr/share/doc/etcd-server/copyright") },
  ];
}

/** The entry runs `words` in an installation next to it. */
function component(name: string, entry: string, words: string, description: string, extras: readonly PackedFile[] = []): Component {
  const [program = ""] = words.split(" ");
  const root = join(dirname(entry), "skein");
  const files: Component["files"] = async (world, bundles) => [
    launcher(entry, root, words),
    ...inFolder(root, await installationFiles(world.disk, bundles, program)),
    ...inFolder(root, needsEtcd.includes(program) ? await etcdFiles(world) : []),
    ...extras,
  ];
  return { name, entry, description, files };
}

const ctl = script(
  "ctl",
  'usage="Usage: tiup ctl[:version] pd [arguments of pd-ctl]"',
  '[ "$1" != --ignore-version ] || shift',
  "case $1 in",
  '  pd) shift; exec "$here/pd-ctl" "$@" ;;',
  '  "" | -h | --help) echo "$usage" ;;',
  `  *) printf 'Error: ctl supports only pd, not %s\\n%s\\n' "$1" "$usage" >&2; exit 1 ;;`,
  "esac",
);

export const clusterComponents = (): Component[] => [
  component("dm-master", "dm-master/dm-master", "dm-master", "Schedules migration tasks", [
    // Where upstream TiUP looks for them.
    ...inFolder("dm-master/conf", textFiles(ruleFiles(), "dm")),
    ...inFolder("dm-master/scripts", textFiles(dashboardFiles(), "dm")),
  ]),
  component("dm-worker", "dm-worker/dm-worker", "dm-worker", "Copies and replicates a source database"),
  component("dmctl", "dmctl/dmctl", "dmctl", "Console for migration clusters"),
  component("pd", "pd-server", "pd-server", "Placement driver of the region store"),
  component("tikv", "tikv-server", "tikv-server", "Storage server of the region store"),
  component("tidb", "tidb-server", "tidb-server", "MySQL-compatible SQL server on the region store"),
  { ...component("ctl", "pd-ctl", "pd-ctl", "Console for the region store: tiup ctl pd", [ctl]), entry: ctl.path },
];

export const operatorComponents: readonly Component[] = [
  component("tiup", "tiup", "tiup", "Installs and runs components"),
  component("dm", "tiup-dm", "tiup dm", "Deploys and operates migration clusters"),
  component("cluster", "tiup-cluster", "tiup cluster", "Deploys and operates region stores"),
  component("playground", "tiup-playground", "tiup playground", "Starts a cluster on this machine"),
];
