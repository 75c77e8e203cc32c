import { expect, test } from "vitest";
import { readSources } from "./files.ts";
import { importsOf } from "./source-text.ts";

/** Run as programs, read by the compiler or added to a bundle, never imported. */
const tools = [
  "@biomejs/biome",
  "@types/node",
  "@types/node-forge",
  "@types/semver",
  "@types/ssh2",
  "oxlint",
  "oxlint-tsgolint",
  "typescript",
];

const imports = [...readSources(/\.ts$/)].flatMap(([path, text]) =>
  importsOf(text)
    .filter(({ specifier }) => !/^(\.|node:)/.test(specifier))
    .map(({ specifier }) => ({ path, name: specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/") })),
);

const manifests = [...readSources(/^(packages\/[^/]+\/)?package\.json$/)].map(([path, text]) => {
  const { dependencies = {}, devDependencies = {} } = JSON.parse(text) as Partial<Record<string, object>>;
  return { path, folder: path.replace("package.json", ""), names: Object.keys({ ...dependencies, ...devDependencies }) };
});

test("every dependency is imported by the package that declares it", () => {
  const unused = manifests.flatMap(({ path, folder, names }) =>
    names
      .filter((name) => !tools.includes(name) && !imports.some((each) => each.name === name && each.path.startsWith(folder)))
      .map((name) => `${path}: ${name}`),
  );
  expect(unused).toEqual([]);
});

test("every package declares what its product code imports", () => {
  const undeclared = imports
    .filter(({ path }) => /^packages\/[^/]+\/src\//.test(path) && !/\.test\.ts$|\/testing\//.test(path))
    .filter(({ path, name }) => !manifests.some(({ folder, names }) => folder !== "" && path.startsWith(folder) && names.includes(name)));
  expect(undeclared.map(({ path, name }) => `${path}: ${name}`)).toEqual([]);
});
