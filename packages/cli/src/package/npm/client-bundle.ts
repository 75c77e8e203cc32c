/** `skein/kvclient` runs inside the user's program, so unlike the commands it cannot choose its Node. */
import { join } from "node:path";
import type { World } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { build } from "esbuild";
import { commonJsGlobals, commonOptions, licencesOf } from "../bundles.ts";

/** What the `lib` setting of tsconfig.base.json allows and Node 18 lacks. */
const polyfills = [
  "array/to-reversed",
  "array/to-sorted",
  "array/to-spliced",
  "array/with",
  "async-disposable-stack",
  "disposable-stack",
  "iterator",
  "map/group-by",
  "object/group-by",
  "promise/with-resolvers",
  "string/is-well-formed",
  "string/to-well-formed",
];

export async function makeClientBundle(world: World, lib: string): Promise<void> {
  const options = { ...(await commonOptions(world)), target: "node18" };
  const results = await Promise.all([
    build({
      ...options,
      entryPoints: [join(checkoutFolder, "packages/kvclient/src/npm.ts")],
      outfile: join(lib, "kvclient.mjs"),
      banner: { js: `${commonJsGlobals}\nif (Number.parseInt(process.versions.node) < 24) require("./polyfills.cjs");` },
    }),
    build({
      ...options,
      stdin: { contents: polyfills.map((name) => `require("core-js/es/${name}");`).join("\n"), resolveDir: import.meta.dirname },
      format: "cjs",
      outfile: join(lib, "polyfills.cjs"),
    }),
  ]);
  const inputs = results.flatMap(({ metafile }) => Object.keys(metafile.inputs));
  await world.disk.writeFileAtomic(join(lib, "LICENSES.kvclient.txt"), await licencesOf(world, inputs), { mode: 0o644 });
}
