import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { emptyGroup } from "./group.ts";
import { jointDoubts } from "./joint-doubts.ts";

const tableWith = (key: string) => parseCreateTable(`CREATE TABLE c (p INT${key})`, { schema: "s", flavor: "mariadb" });

test.each([
  ["CASCADE", true, 1],
  ["CASCADE", false, 0],
  ["RESTRICT", true, 0],
])("a shard drops a key with ON DELETE %s; later than the target: %s", (rule, isLate, count) => {
  const before = tableWith(`, FOREIGN KEY (p) REFERENCES t (id) ON DELETE ${rule}`);
  const request = { kind: "alter", before, after: tableWith(""), changes: [] } as const;
  expect(jointDoubts(emptyGroup({ schema: "s", table: "c" }), request, isLate)).toHaveLength(count);
});
