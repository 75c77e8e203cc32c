import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { storageRisks, unmigratedStorage } from "./storage-risks.ts";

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

test.each([
  ["(`a` time /* mariadb-5.3 */ DEFAULT NULL) ENGINE=InnoDB DATA DIRECTORY='/d/'", ["its files", "times in"]],
  ["(`a` int) PARTITION BY KEY (`a`) (PARTITION `p` INDEX DIRECTORY = '/d' ENGINE = MyISAM)", ["its files"]],
  ["(`DATA DIRECTORY=` int COMMENT 'it''s \\' /* mariadb-5.3 */') COMMENT='DATA DIRECTORY='", []],
])("storage that is never migrated is read from the table's text: %s", (text, beginnings) => {
  expect(unmigratedStorage(`CREATE TABLE \`t\` ${text}`).map((note) => note.split(" ", 2).join(" "))).toEqual(beginnings);
});
