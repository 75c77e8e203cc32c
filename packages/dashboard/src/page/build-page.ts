/** Compiles the page in memory. Release bundles replace this module with its result, so they need neither sources nor a compiler. */
import { basename } from "node:path";
import { skeinFolder } from "@skein/base";

export interface BuiltPage {
  readonly files: Readonly<Record<string, string>>;
  /** For the list of licences. */
  readonly sources: readonly string[];
}

export async function buildPage(): Promise<BuiltPage> {
  const { build } = await import("esbuild");
  const { outputFiles, metafile } = await build({
    absWorkingDir: skeinFolder(),
    entryPoints: ["main.ts", "page.css", "index.html"].map((name) => `packages/dashboard/web/page/${name}`),
    loader: { ".html": "copy" },
    outdir: "page",
    bundle: true,
    format: "esm",
    minify: true,
    metafile: true,
    write: false,
    logLevel: "silent",
  });
  return { files: Object.fromEntries(outputFiles.map(({ path, text }) => [basename(path), text])), sources: Object.keys(metafile.inputs) };
}
