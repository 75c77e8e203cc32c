import { expect, test } from "vitest";
import { calledNames, mentionedNames } from "./mentioned-names.ts";

const dialect = { flavor: "mariadb", version: 101100, sqlMode: "" } as const;

test.each([
  ["REPLACE INTO `percona`.`checksums` SELECT COUNT(*) FROM `shop`.`t`", "percona.checksums"],
  ["update low_priority /* fix */ shop . t set v = 1.5", "shop.t"],
  ["LOAD DATA LOCAL INFILE 'a.csv' IGNORE INTO TABLE shop.t", "shop.t"],
  ["SELECT `shop`.`f`()", "shop.f"],
  ["DELETE FROM data.t WHERE data.t.id = 1", "data.t"],
  ["INSERT INTO t SELECT * FROM percona.checksums", "own.t"],
  ["UPDATE beat b SET b.note = 'FROM shop.t'", "own.beat"],
  ["DELETE FROM t", "own.t"],
])("the subject of %s is '%s'", (sql, subject) => {
  const subjects = mentionedNames(sql, "own", dialect).filter(({ isSubject }) => isSubject);
  expect(subjects.map(({ schema, name }) => `${schema}.${name}`).join()).toBe(subject);
});

test("only the query of a new table calls functions", () => {
  expect(calledNames("CREATE TEMPORARY TABLE t (a CHAR(3)) SELECT d.`next id` (), 'g()' FROM u WHERE f(a)", dialect)).toEqual([
    "next id",
    "f",
  ]);
});
