/** Earlier releases, taken from the repository's history. */
import { join } from "node:path";
import type { World } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { build, inCache, once, toolchain } from "../clients/stock-client.ts";

const commits = { "0.1.0": "f872291", "0.2.0": "b27d193a" } as const;

/** Returns its checkout, or null without that history. `--include=dev` also installs what builds its packages. */
export async function unpackRelease(
  world: World,
  version: keyof typeof commits,
  scope: "--omit=dev" | "--include=dev",
): Promise<string | null> {
  const commit = commits[version];
  const [folder, archive] = [inCache(commit), inCache(`${commit}.tar`)];
  await world.disk.makeFolder(folder);
  const git = await toolchain(world, "git", "git");
  if ((await world.processes.run(git, ["archive", "-o", archive, commit], { cwd: checkoutFolder })).code !== 0) return null;
  await build(world, `version ${version}`, "tar", ["-xf", archive], folder);
  const install = ["install", "--no-save", scope, "--no-audit", "--no-fund"];
  const npm = await toolchain(world, "npm", "npm");
  await once(world, commit + scope, join(folder, "package-lock.json"), () => build(world, `version ${version}`, npm, install, folder));
  return folder;
}
