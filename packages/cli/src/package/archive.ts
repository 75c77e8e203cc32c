/** Archives that run where they are unpacked: launchers, bundles, and a Node of their own. */
import { join, resolve } from "node:path";
import type { World } from "@skein/base";
import { checkoutFolder, makePrivateFolder } from "@skein/servers";
import { packageVersion } from "../release.ts";
import { type Bundles, makeBundles } from "./bundles.ts";
import { mustRun } from "./must-run.ts";
import { programs } from "./programs.ts";

/** Architecture names as used by Debian and TiUP packages. */
const machineNames: Readonly<Record<string, string>> = { x64: "amd64", arm64: "arm64" };

/** This archive holds all programs; each of the others holds the one it is named after. */
export const wholeArchive = "skein";

/**
 * Builds `<name>-v<version>-linux-<machine>.tar.gz`, which unpacks to the folder `<name>`, and yields the paths in the
 * order of the names. The same commit gives the same bytes.
 */
export async function* makeArchives(world: World, names: readonly string[], outFolder: string): AsyncGenerator<string> {
  const version = packageVersion();
  const folder = await makePrivateFolder(world, "package");
  try {
    const bundleFolder = join(folder, "bundles");
    const bundles = await makeBundles(world, bundleFolder);
    for (const name of names) {
      const held = name === wholeArchive ? programs : [name];
      await layOut(world, { name, programs: held, folder: join(folder, name), bundles, bundleFolder });
      const path = join(outFolder, `${name}-v${version}-linux-${machineNames[process.arch] ?? process.arch}.tar.gz`);
      const archive = join(folder, "package.tar.gz");
      // For reproducible archives: sorted names, fixed owner, time and modes.
      const flags = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--mtime=@0", "--mode=a+rX,u+w,go-w", "-I", "gzip -n -6"];
      await mustRun(world, "tar", [...flags, "-cf", archive, "-C", folder, name]);
      await mustRun(world, "mv", ["-f", archive, path]);
      await world.disk.remove(join(folder, name), { recursive: true });
      yield path;
    }
  } finally {
    await world.disk.remove(folder, { recursive: true });
  }
}

interface Layout {
  readonly name: string;
  readonly programs: readonly string[];
  readonly folder: string;
  readonly bundles: Bundles;
  readonly bundleFolder: string;
}

/** Commands are in `bin/`, as in a checkout. The one that the archive is named after is also at the top level. */
async function layOut(world: World, { name, programs: held, folder, bundles, bundleFolder }: Layout): Promise<void> {
  const [bin, lib] = [join(folder, "bin"), join(folder, "lib")];
  for (const each of [bin, lib]) await world.disk.makeFolder(each);
  const copy = (from: readonly string[], to: string) => mustRun(world, "cp", ["-L", "--reflink=auto", ...from, to]);
  const launcher = ["#!/bin/sh", `exec "$(dirname -- "$(readlink -f -- "$0")")/bin/run" ${name} "$@"`, ""].join("\n");
  await world.disk.writeFileAtomic(join(folder, name), launcher, { mode: 0o755 });
  await copy(
    ["run", "node.sh", ...held].map((file) => join(checkoutFolder, "bin", file)),
    bin,
  );
  const files = new Set(["LICENSES.txt", ...held.flatMap((program) => bundles.filesOf.get(program) ?? [])]);
  await copy(
    [...files].map((file) => join(bundleFolder, file)),
    lib,
  );
  await copy([process.execPath], join(lib, "node"));
  await copy([join(checkoutFolder, "LICENSE")], folder);
  if (name === wholeArchive) {
    // Error messages refer to the manual, which also contains the help texts.
    const manual = ["README.md", "CONTRIBUTING.md", "bench/README.md", "docs"];
    await mustRun(world, "cp", ["-r", "--parents", "package.json", ...manual, resolve(folder)], { cwd: checkoutFolder });
  }
  const nodeLicence = join(process.execPath, "../../LICENSE");
  if ((await world.disk.stat(nodeLicence)) !== null) await copy([nodeLicence], join(lib, "LICENSE.node"));
  if (held.includes("tikv-server") || held.includes("dm-worker")) await copyEngine(world, lib, [`${process.platform}-${process.arch}`]);
}

/** The storage engine is a native addon, which is looked up next to the bundle. */
export async function copyEngine(world: World, lib: string, platforms: readonly string[]): Promise<void> {
  const prebuilds = join(checkoutFolder, "node_modules/classic-level/prebuilds");
  await world.disk.makeFolder(join(lib, "prebuilds"));
  await mustRun(world, "cp", ["-rL", ...platforms.map((platform) => join(prebuilds, platform)), join(lib, "prebuilds")]);
}
