/** From sources to the bundles that an installation runs: they need Node alone, neither `node_modules` nor a build on the host. */

import { join, relative } from "node:path";
import { type Build, builtFrom, type World } from "@skein/base";
import { buildPage } from "@skein/dashboard";
import { checkoutFolder } from "@skein/servers";
import { type BuildOptions, build, type Plugin } from "esbuild";
import { programs } from "./programs.ts";

/** jq reads its WebAssembly from a file next to the bundle. */
const jqCode = "jq.wasm";
const jqFolder = "node_modules/jq-web/";

export interface Bundles {
  readonly folder: string;
  /** The files that a program needs, by its name: its own, and those that it shares with others. */
  readonly filesOf: ReadonlyMap<string, readonly string[]>;
}

/** What all bundles have in common. */
export const commonOptions = async (world: World) =>
  ({
    absWorkingDir: checkoutFolder, // relative paths keep the bundles identical on every machine
    bundle: true,
    platform: "node",
    format: "esm",
    define: { SKEIN_BUILD: JSON.stringify(await buildOf(world)) },
    legalComments: "none", // whole licences are beside the bundles
    metafile: true,
    logLevel: "silent",
  }) as const satisfies BuildOptions;

/** Marks the commit as dirty if the sources have uncommitted changes. */
async function buildOf(world: World): Promise<Build> {
  const { commit, time } = builtFrom();
  if (commit === "None") return { commit, time }; // there is no git to ask
  const { code, stdout } = await world.processes.run("git", ["-C", checkoutFolder, "status", "--porcelain", "--", "bin", "packages"]);
  return { commit: code === 0 && stdout !== "" ? `${commit}-dirty` : commit, time };
}

/** CommonJS libraries use `require` and `__dirname`, which ES modules lack. */
export const commonJsGlobals = [
  'import { createRequire as createRequireOfBundle } from "node:module";',
  "const require = createRequireOfBundle(import.meta.url);",
  "const __filename = import.meta.filename, __dirname = import.meta.dirname;",
].join(" ");

/** Bundles all programs; `<name>.mjs` in the folder starts one. */
export async function makeBundles(world: World, folder: string): Promise<Bundles> {
  const page = await buildPage();
  const { metafile } = await build({
    ...(await commonOptions(world)),
    entryPoints: Object.fromEntries(programs.map((name) => [name, join(checkoutFolder, "bin", `${name}.ts`)])),
    outdir: folder,
    outExtension: { ".js": ".mjs" },
    chunkNames: "shared-[hash]",
    splitting: true,
    plugins: [prebuilt(page)],
    external: ["cpu-features", "*/sshcrypto.node"], // optional native parts of ssh2, which works without them
    target: "node26",
    banner: { js: commonJsGlobals },
  });
  await world.disk.writeFileAtomic(
    join(folder, "LICENSES.txt"),
    await licencesOf(world, [...Object.keys(metafile.inputs), ...page.sources]),
    { mode: 0o644 },
  );
  await world.disk.writeFileAtomic(join(folder, jqCode), await world.disk.readFile(join(checkoutFolder, jqFolder, jqCode)), {
    mode: 0o644,
  });
  const outputs = new Map(Object.entries(metafile.outputs).map(([path, output]) => [relative(folder, join(checkoutFolder, path)), output]));
  const filesFrom = (name: string, seen = new Set<string>()): ReadonlySet<string> => {
    if (!seen.has(name)) {
      seen.add(name);
      if (Object.keys(outputs.get(name)?.inputs ?? {}).some((input) => input.includes(jqFolder))) seen.add(jqCode);
      for (const { path, external } of outputs.get(name)?.imports ?? [])
        if (external !== true) filesFrom(relative(folder, join(checkoutFolder, path)), seen);
    }
    return seen;
  };
  return { folder, filesOf: new Map(programs.map((name) => [name, [...filesFrom(`${name}.mjs`)].sort()])) };
}

function prebuilt({ files }: Awaited<ReturnType<typeof buildPage>>): Plugin {
  const contents = `export const buildPage = async () => (${JSON.stringify({ files, sources: [] })});`;
  return {
    name: "dashboard",
    setup: (bundler) => bundler.onLoad({ filter: /dashboard\/src\/page\/build-page\.ts$/ }, () => ({ contents })),
  };
}

/** The licences of the libraries that these files belong to. */
export async function licencesOf(world: World, files: readonly string[]): Promise<string> {
  const packages = new Set(files.flatMap((file) => /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(file)?.[1] ?? []));
  const parts: string[] = [];
  for (const path of [...packages].sort()) {
    const folder = join(checkoutFolder, path);
    const text = async (name: string) => Buffer.from(await world.disk.readFile(join(folder, name))).toString("utf8");
    const { name, version, license } = JSON.parse(await text("package.json")) as Readonly<Record<string, string>>;
    const licence = (await world.disk.list(folder)).find((file) => /^licen[cs]e/i.test(file));
    parts.push(`──── ${name} ${version} (${license})\n\n${licence === undefined ? "" : (await text(licence)).trim()}\n`);
  }
  return parts.join("\n");
}
