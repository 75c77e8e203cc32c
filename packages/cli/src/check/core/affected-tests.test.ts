import { expect, test } from "vitest";
import { affectedTests } from "./affected-tests.ts";

const manifest = (name: string, exports: Record<string, string>) => JSON.stringify({ name: `@skein/${name}`, exports });

const checkout = {
  "vitest.config.ts": 'import { isLong } from "./packages/lib/src/seeds.ts";',
  "bin/one.ts": 'import "../packages/app/src/one.ts";',
  "bin/two.ts": 'import "../packages/app/src/two.ts";',
  "packages/lib/package.json": manifest("lib", { ".": "./src/index.ts", "./wire": "./src/wire/index.ts" }),
  "packages/lib/src/index.ts": 'export { a } from "./a.ts";\nexport type { T } from "./types.ts";',
  "packages/lib/src/a.ts": 'import "./index.ts";\nconst later = () => import("./lazy.ts");',
  "packages/lib/src/wire/index.ts": "",
  "packages/app/src/one.ts": 'import { a } from "@skein/lib";',
  "packages/app/src/two.ts": "",
  "packages/app/src/remote.ts": 'const onTheHost = "bin/one";',
  "packages/app/src/testing/start.ts": 'export const start = (name) => spawn(join(checkoutFolder, "bin", name));',
  "packages/app/src/data.test.ts": 'read(new URL("testdata/", import.meta.url), "docs/data.md");',
};

const subject = "packages/app/src/x.test.ts";

/** The text of the test file, changes that affect it, and changes that do not. */
const cases: readonly (readonly [string, readonly string[], readonly string[]])[] = [
  ["", [subject], ["packages/app/src/one.ts", "README.md", "docs/a.md", "packages/app/src/testdata/a.txt"]],
  ["", ["package-lock.json", "packages/lib/package.json", "bin/run", "skein", "packages/cli/setup/install.sh"], []],
  ["", ["vitest.config.ts", "packages/lib/src/seeds.ts", "packages/app/src/__snapshots__/x.snap", "tests/unknown.txt"], []],
  ['import "./one.ts";', ["packages/lib/src/a.ts", "packages/lib/src/lazy.ts"], ["packages/lib/src/types.ts", "bin/one.ts"]],
  ['import "./deleted.ts";', ["packages/app/src/deleted.ts"], []],
  ['import { w } from "@skein/lib/wire";', ["packages/lib/src/wire/index.ts"], ["packages/lib/src/a.ts"]],
  ['import { w } from "@skein/lib/unknown";', ["packages/lib/src/a.ts"], ["packages/app/src/two.ts"]],
  ['import type { T } from "./one.ts";', [], ["packages/app/src/one.ts"]],
  ['import { type T } from "./one.ts";', ["packages/app/src/one.ts"], []],
  ['/** Like "./one.ts". */\n// in checkoutFolder', [], ["packages/app/src/one.ts"]],
  ["run(`await import('@skein/lib')`);", ["packages/lib/src/a.ts"], []],
  ['import {\n  checkoutFolder,\n} from "x";', [], ["docs/a.md"]],
  ['spawn(join(checkoutFolder, "bin/one"));', ["bin/one", "bin/one.ts", "packages/lib/src/a.ts"], ["packages/app/src/two.ts"]],
  ['spawn(join(\n  skeinFolder(),\n  "bin",\n  "two",\n));', ["packages/app/src/two.ts"], ["packages/app/src/one.ts"]],
  ['spawn(resolve(import.meta.dirname, "../../../bin/two"));', ["packages/app/src/two.ts"], ["packages/app/src/one.ts"]],
  ['import "./testing/start.ts";', ["packages/app/src/one.ts", "packages/app/src/two.ts"], ["docs/a.md"]],
  ['import "./remote.ts";', [], ["packages/app/src/one.ts"]],
  ['run(join(checkoutFolder, "skein"), ["package"]);', ["docs/a.md", "packages/lib/src/types.ts"], []],
  ['run("npm", ["pack"], { cwd: checkoutFolder });', ["docs/a.md"], []],
  ["read(join(checkoutFolder, page));", ["docs/a.md"], []],
  ['const root = resolve(import.meta.dirname, "../../..");', ["docs/a.md"], []],
  ['read(join(checkoutFolder, "docs/a.md"));', ["docs/a.md"], ["docs/b.md"]],
  ['read("docs/a.md"); read("README.md");', ["docs/a.md", "README.md"], ["docs/b.md"]],
  ['read(join(checkoutFolder, "docs", `sql/\u0024{name}.md`));', ["docs/sql/a.md"], ["docs/a.md"]],
  ['read(new URL("./scenarios", import.meta.url));', ["packages/app/src/scenarios/new/a.txt"], ["packages/app/src/testdata/a.txt"]],
  ["read(new URL(`cases/\u0024{name}`, import.meta.url));", ["packages/app/src/cases/a.md"], ["packages/app/src/two.ts"]],
  ["list(import.meta.dirname);", ["packages/app/src/data.test.ts", "packages/lib/src/a.ts"], ["docs/data.md"]],
  ["read(new URL(name, import.meta.url));", ["packages/app/src/a.md"], ["packages/app/a.md"]],
  ['const at = (name) => join(import.meta.dirname, name); at("../web/a.md");', ["packages/app/web/a.md"], ["packages/app/a.md"]],
  ['run(join(import.meta.dirname, "hosts/start.sh"));', ["packages/app/src/hosts/notes.md"], ["packages/app/src/two.ts"]],
];

test.each(cases)("a test file with the text %j", (text, affecting, others) => {
  const sources = new Map([...Object.entries(checkout), [subject, text]]);
  expect([...affecting, ...others].filter((path) => affectedTests(sources, [path]).includes(subject))).toEqual(affecting);
});

test("the result has the tests of all changes, and no deleted ones", () => {
  const sources = new Map([...Object.entries(checkout), [subject, 'import "./two.ts";']]);
  expect(affectedTests(sources, [])).toEqual([]);
  expect(affectedTests(sources, ["packages/app/src/two.ts", "packages/app/src/testdata/a.txt", "packages/app/src/gone.test.ts"])).toEqual([
    "packages/app/src/data.test.ts",
    subject,
  ]);
});
