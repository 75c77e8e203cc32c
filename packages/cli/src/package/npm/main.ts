/** Builds `lib/` of the npm package. Started by `setup/prepare-npm.sh`. */
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { makeBundles } from "../bundles.ts";
import { engineFolder } from "../installation.ts";
import { mustRun } from "../must-run.ts";
import { makeClientBundle } from "./client-bundle.ts";

const world = nodeWorld();
const lib = join(checkoutFolder, "lib");
const tool = (name: string, ...args: readonly string[]) => mustRun(world, join(checkoutFolder, "node_modules/.bin", name), args);
const makeTypes = async () => {
  await tool("tsc", "-b", join(checkoutFolder, "packages/kvclient"));
  await tool("rolldown", "--config", join(checkoutFolder, "packages/kvclient/rolldown.config.ts"), "--dir", lib);
};

await world.disk.remove(lib, { recursive: true });
await world.disk.makeFolder(join(lib, "prebuilds"), { mode: 0o777 });
await Promise.all([
  makeBundles(world, lib),
  makeClientBundle(world, lib),
  makeTypes(),
  mustRun(world, "cp", ["-rL", "linux-x64", "linux-arm64", "darwin-x64+arm64", join(lib, "prebuilds")], { cwd: engineFolder }),
]);
