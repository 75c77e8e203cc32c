/** `skein/kvclient`, which runs inside the user's program. */
import { join } from "node:path";
import type { World } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { build } from "esbuild";
import { commonJsGlobals, commonOptions, licencesOf } from "../bundles.ts";

export async function makeClientBundle(world: World, lib: string): Promise<void> {
  const { metafile } = await build({
    ...(await commonOptions(world)),
    entryPoints: [join(checkoutFolder, "packages/kvclient/src/npm.ts")],
    outfile: join(lib, "kvclient.mjs"),
    target: "node26",
    banner: { js: commonJsGlobals },
  });
  const licences = await licencesOf(world, Object.keys(metafile.inputs));
  await world.disk.writeFileAtomic(join(lib, "LICENSES.kvclient.txt"), licences, { mode: 0o644 });
}
