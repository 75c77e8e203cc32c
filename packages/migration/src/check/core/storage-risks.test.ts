import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { storageRisks } from "./storage-risks.ts";

const tables = [
  "a (t TEXT COMPRESSED) ENGINE=InnoDB `PAGE_COMPRESSED`='1'",
  "b (n INT) ENGINE=Aria",
  "c (n INT) ENGINE=Aria",
  "plain (u UUID) ENGINE=InnoDB ROW_FORMAT=DYNAMIC",
].map((text) => parseCreateTable(`CREATE TABLE ${text}`, { flavor: "mariadb", schema: "d" }));

test("each option that the other family lacks is named once", () => {
  expect(storageRisks(tables, "mysql").map(({ detail }) => detail.replace("the target stores ", ""))).toEqual([
    "`d`.`a` differently: attribute COMPRESSED of column t is left out",
    "`d`.`a` differently: table option `PAGE_COMPRESSED` is left out",
    "`d`.`b` and 1 more differently: storage engine Aria becomes InnoDB",
  ]);
  expect(storageRisks(tables, "mariadb")).toEqual([]);
});
