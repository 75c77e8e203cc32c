/**
 * Finds the test files that a change can affect. A file depends on every path that it names: what it imports, the programs
 * that it starts and the data that it reads. A path that is computed at run time stands for everything with the same
 * beginning, so a doubt adds tests and never removes one.
 */

/** Path from the root of the checkout → text, for the files that match `sourcePattern`. */
export type Sources = ReadonlyMap<string, string>;

export const sourcePattern = /\.ts$|^packages\/[^/]+\/package\.json$/;

export function affectedTests(sources: Sources, changed: readonly string[]): string[] {
  const tests = [...sources.keys()].filter(isTest).sort();
  const users = usersByPrefix(sources);
  const isUnexplained = (path: string) => !/\.(ts|md)$/.test(path) && !prefixesOf(path).some((each) => each !== "" && users.has(each));
  if (changed.some((path) => usedByAll.test(path) || isUnexplained(path))) return tests;
  // A set's iterator also visits what is added on the way.
  const affected = new Set(changed);
  for (const path of affected) {
    // Nothing imports or starts a test file, so only a change of its own text matters to others.
    if (isTest(path) && !changed.includes(path)) continue;
    for (const prefix of prefixesOf(path)) for (const user of users.get(prefix) ?? []) affected.add(user);
  }
  return affected.has("vitest.config.ts") ? tests : tests.filter((path) => affected.has(path));
}

/** The configuration in the root, the manifests, and the scripts that install and start everything. */
const usedByAll = /^[^/]+(?<!\.md)$|\/package\.json$|^bin\/(run|node\.sh)$|^packages\/cli\/setup\//;

/** These files take a whole folder, but use only the paths that they or their imports spell out. Most tests depend on one of them. */
const useOnlyNamedPaths: ReadonlySet<string> = new Set([
  "bin/tikv-server.ts",
  "packages/base/src/world/build.ts",
  "packages/cli/src/explain/explain-command.ts",
  "packages/cli/src/release.ts",
  "packages/dashboard/src/page/build-page.ts",
  "packages/servers/src/program.ts",
  "packages/shared-disk/src/local/local-cluster.ts",
]);

const isTest = (path: string): boolean => path.endsWith(".test.ts");

const prefixesOf = (path: string): string[] => Array.from({ length: path.length + 1 }, (_, length) => path.slice(0, length));

/** For each beginning of a path, the files that depend on it. The empty one stands for the whole checkout. */
function usersByPrefix(sources: Sources): Map<string, string[]> {
  const entries = packageEntries(sources);
  const users = new Map<string, string[]>();
  for (const [path, text] of sources) {
    if (!path.endsWith(".ts")) continue;
    const code = text.replaceAll(commentLines, "").replaceAll(typeImports, "");
    const prefixes = [...importedBy(path, code, entries), ...openedBy(path, code.replaceAll(importedNames, "")).map(withCompanions)];
    for (const prefix of new Set(prefixes)) users.getOrInsert(prefix, []).push(path);
  }
  return users;
}

const commentLines = /^\s*(?:\/\/.*|\/\*.*\*\/|\* .*)$/gm;
/** They are gone at run time, and the compiler checks them in every run. */
const typeImports = /^(?:import|export) type \{[^}]*\} from "[^"]*"/gm;
const importedNames = /^(?:import|export) \{[^}]*\} from /gm;

/** `@skein/kvproto/client` → `packages/kvproto/src/client/index.ts` */
function packageEntries(sources: Sources): Map<string, string> {
  const entries = new Map<string, string>();
  for (const [path, text] of sources) {
    if (!path.endsWith("/package.json")) continue;
    const { name, exports } = JSON.parse(text) as { readonly name: string; readonly exports: Readonly<Record<string, string>> };
    for (const [entry, file] of Object.entries(exports)) entries.set(name + entry.slice(1), resolved(folderOf(path), file));
  }
  return entries;
}

/** Any string counts, because tests also write imports into the scripts that they start. */
function importedBy(path: string, code: string, entries: ReadonlyMap<string, string>): string[] {
  return [
    ...code.matchAll(/["'`](@skein\/([\w-]+)[\w/-]*)/g).map(([, entry = "", name]) => entries.get(entry) ?? `packages/${name}/`),
    ...code.matchAll(/["'`](\.\.?\/[^"'`\s]*\.(?:ts|json))["'`]/g).map(([, file = ""]) => resolved(folderOf(path), file)),
  ];
}

const root = String.raw`\b(?:checkoutFolder\b|skeinFolder\(\))`;
const here = String.raw`\bimport\.meta\.(?:dirname|filename|url)\b`;
/** Strings, and then perhaps a template up to its first variable. */
const parts = String.raw`(?:\s*"[^"]*",?)*(?:\s*\x60[^\x60$]*)?`;
/** `join(ANCHOR, "a", "b")`, `new URL("a", ANCHOR)`, or an anchor that is used in some other way. */
const anchoredPaths = new RegExp(
  String.raw`\b(?:join|resolve)\(\s*(?<base>${root}|import\.meta\.dirname),(?<tail>${parts})` +
    String.raw`|\bnew URL\((?<url>${parts})(?:\$[^\x60]*)?\x60?,?\s*import\.meta\.url|(?<other>${root}|${here})`,
  "g",
);

/** The files and folders that a file reads or starts. */
function openedBy(path: string, code: string): string[] {
  const anchored = [...code.matchAll(anchoredPaths)].map(({ groups: { base, tail, url, other } = {} }) => {
    const folder = (base ?? other ?? "import.meta").startsWith("import.meta") ? folderOf(path) : "";
    const names = [...(tail ?? url ?? "").matchAll(/"([^"]*)"|`(.*)/g)].map(([, string, template]) => string ?? template);
    return resolved(folder, names.join("/"));
  });
  // Other code cannot find the checkout, so its paths are those of users and remote hosts. Tests run in the root.
  if (anchored.length === 0 && !/\.test\.ts$|\/testing\/|^tests\//.test(path)) return [];
  const fromRoot = code.matchAll(/["`]((?:bench|bin|docs|packages|tests)\/[\w./-]*|[A-Z]+\.md)/g).map(([, name = ""]) => name);
  const upwards =
    anchored.length === 0 ? [] : code.matchAll(/["`](\.\.\/[\w./-]*)/g).map(([, name = ""]) => resolved(folderOf(path), name));
  const isWholeFolder = (prefix: string) => ["", "bin/", folderOf(path)].includes(prefix);
  return [...anchored, ...fromRoot, ...upwards].filter((prefix) => !(useOnlyNamedPaths.has(path) && isWholeFolder(prefix)));
}

/** Programs and pages in other languages are not searched for paths, so they stand for their folder. */
const withCompanions = (path: string): string => (/^skein$|\.(sh|py|go|java|rs|html|css)$/.test(path) ? folderOf(path) : path);

/** With its last slash; empty for the root. */
const folderOf = (path: string): string => path.slice(0, path.lastIndexOf("/") + 1);

function resolved(folder: string, path: string): string {
  const names: string[] = [];
  for (const name of `${folder}${path}`.split("/")) {
    if (name === "..") names.pop();
    else if (name !== ".") names.push(name);
  }
  return names.join("/");
}
