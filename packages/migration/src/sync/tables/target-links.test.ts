import { expect, test } from "vitest";
import { TargetLinks } from "./target-links.ts";

const never = new AbortController().signal;
const tables = (...names: string[]) => names.map((name) => ({ schema: "d", name }));

/** `keys` has each child's parent. `asked` gets the child of each query, or `*`. */
function serverWith(keys: Record<string, string>) {
  const asked: string[] = [];
  const query = async (sql: string) => {
    if (sql.includes("USER_PRIVILEGES")) return { columns: [], rows: [["0"]] };
    const only = /TABLE_NAME = _utf8mb4'(.*)'$/.exec(sql)?.[1];
    asked.push(only ?? "*");
    const found = Object.entries(keys).filter(([child]) => child === (only ?? child));
    return { columns: [], rows: found.map(([child, parent]) => ["d", child, "d", parent, "CASCADE", "RESTRICT"]) };
  };
  const links = new TargetLinks({ query }, (_schema, table) => table);
  const known = async () => Object.fromEntries((await links.get(never)).map(({ child, parent }) => [child, parent]));
  return { asked, links, known };
}

test("after a schema change, only the keys of its tables and their children are read", async () => {
  const keys: Record<string, string> = { a: "p", b: "q" };
  const { asked, links, known } = serverWith(keys);
  await known();
  keys["a"] = "r";
  links.forget(tables("p", "r"));
  links.forget([]);
  expect(await known()).toEqual({ a: "r", b: "q" });
  delete keys["b"];
  links.forget(tables("b"));
  expect(await known()).toEqual({ a: "r" });
  expect(asked).toEqual(["*", "p", "r", "a", "b"]);
});

test("all keys are read after a change of unknown tables, or of very many", async () => {
  const { asked, links, known } = serverWith(Object.fromEntries(Array.from({ length: 101 }, (_, at) => [`c${at}`, "p"])));
  await known();
  for (const altered of [undefined, tables("p")]) {
    links.forget(altered);
    await known();
  }
  expect(asked).toEqual(["*", "*", "*"]);
});

test("a refresh brings the keys that others have added, but does not hide a schema change that it overlaps", async () => {
  const keys: Record<string, string> = {};
  const { links, known } = serverWith(keys);
  await known();
  keys["a"] = "p";
  await links.refresh(never);
  expect(await known()).toEqual({ a: "p" });
  const overlapping = links.refresh(never);
  keys["b"] = "p";
  links.forget(tables("b"));
  await overlapping;
  expect(await known()).toEqual({ a: "p", b: "p" });
});
