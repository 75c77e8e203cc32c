/** The files of an installation that runs wherever it is unpacked: launchers in `bin/`, bundles and Node in `lib/`. */
import { dirname, join, relative } from "node:path";
import type { Disk } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import type { Bundles } from "./bundles.ts";
import { programs } from "./programs.ts";
import { filesAt, type PackedFile } from "./tarball.ts";

/** The storage engine is a native addon, which is looked up in `prebuilds/` next to the bundle. */
export const engineFolder = join(checkoutFolder, "node_modules/classic-level/prebuilds");

const command = (name: string): PackedFile => ({ path: `bin/${name}`, source: join(checkoutFolder, "bin", name), isProgram: true });

/** What `bin/run` needs besides a bundle. */
export async function runtimeFiles(disk: Disk): Promise<PackedFile[]> {
  return [
    command("run"),
    { ...command("node.sh"), isProgram: false },
    { path: "LICENSE", source: join(checkoutFolder, "LICENSE") },
    { path: "lib/node", source: process.execPath, isProgram: true },
    ...(await filesAt(disk, join(process.execPath, "../../LICENSE"), "lib/LICENSE.node")),
  ];
}

export async function installationFiles(disk: Disk, bundles: Bundles, program: string): Promise<PackedFile[]> {
  // These two start the other programs, and their help and errors refer to the manual.
  const isWhole = program === "skein" || program === "tiup";
  const held = isWhole ? programs : [program];
  const libraries = new Set(["LICENSES.txt", ...held.flatMap((name) => bundles.filesOf.get(name) ?? [])]);
  const files = [
    ...(await runtimeFiles(disk)),
    ...held.map(command),
    ...[...libraries].map((name) => ({ path: `lib/${name}`, source: join(bundles.folder, name) })),
  ];
  if (isWhole)
    for (const name of ["package.json", "README.md", "CHANGELOG.md", "CONTRIBUTING.md", "bench/README.md", "docs"])
      files.push(...(await filesAt(disk, join(checkoutFolder, name), name)));
  const platform = `${process.platform}-${process.arch}`;
  if (held.includes("tikv-server") || held.includes("dm-worker"))
    files.push(...(await filesAt(disk, join(engineFolder, platform), `lib/prebuilds/${platform}`)));
  return files;
}

/** A shell script in which `$here` is its own folder, even if it is started through a link. */
export const script = (path: string, ...lines: readonly string[]): PackedFile => ({
  path,
  isProgram: true,
  content: ["#!/bin/sh", 'here=$(dirname -- "$(readlink -f -- "$0")")', ...lines, ""].join("\n"),
});

/** Starts a program of the installation in the folder `root`. */
export const launcher = (path: string, root: string, words: string): PackedFile =>
  script(path, `exec "$here/${relative(dirname(path), join(root, "bin/run"))}" ${words} "$@"`);
