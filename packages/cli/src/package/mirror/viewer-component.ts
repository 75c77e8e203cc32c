import { join, relative } from "node:path";
import { dashboardFiles } from "@skein/dashboard";
import { checkoutFolder } from "@skein/servers";
import { build } from "esbuild";
import { commonJsGlobals, commonOptions, licencesOf } from "../bundles.ts";
import { launcher, runtimeFiles } from "../installation.ts";
import { inFolder } from "../tarball.ts";
import { type Component, textFiles } from "./component.ts";

const entry = "bin/grafana-server";
const source = (path: string) => join(checkoutFolder, "packages/dashboard", path);

/** Topologies deploy whatever the mirror calls `grafana`. */
export const viewerComponent: Component = {
  name: "grafana",
  description: "Skein's dashboard viewer (not Grafana)",
  entry,
  files: async (world) => {
    const options = { ...(await commonOptions(world)), write: false } as const;
    const builds = await Promise.all([
      build({
        ...options,
        entryPoints: [source("src/server/main.ts")],
        outfile: "lib/viewer.mjs",
        target: "node26",
        banner: { js: commonJsGlobals },
      }),
      build({
        ...options,
        entryPoints: [source("web/main.ts"), source("web/style.css")],
        outdir: "lib/web",
        platform: "browser",
        minify: true,
      }),
    ]);
    const installation = [
      ...(await runtimeFiles(world.disk)),
      ...builds
        .flatMap(({ outputFiles }) => outputFiles)
        .map(({ path, contents }) => ({ path: relative(checkoutFolder, path), content: contents })),
      { path: "lib/web/index.html", source: source("web/index.html") },
      {
        path: "lib/LICENSES.txt",
        content: await licencesOf(
          world,
          builds.flatMap(({ metafile }) => Object.keys(metafile.inputs)),
        ),
      },
    ];
    return [launcher(entry, "skein", "viewer"), ...inFolder("skein", installation), ...textFiles(dashboardFiles())];
  },
};
