import { expect, test } from "vitest";
import { storageIds } from "./storage-ids.ts";

test("a table's ids are found under its file name, with those of its partitions", () => {
  const idsOf = storageIds([
    ["d@002d@0p/T@0020@8868@0023p@002fx#P#p1", "19"],
    ["d@002d@0p/T@0020@8868@0023p@002fx#P#p0#SP#s0", "18"],
    ["d/con@@@", "20"],
    ["d/@8868", "21"],
    ["d/@8869", "22"],
    ["SYS_FOREIGN", "11"],
  ]);
  const ids = (schema: string, table: string) => idsOf({ schema, table }).match(/(?<==)\d+/g);
  expect([ids("d-é", "T 表#p/x"), ids("d", "CON"), ids("d", "表"), ids("d", "none")]).toEqual([["18", "19"], ["20"], ["21"], null]);
});
