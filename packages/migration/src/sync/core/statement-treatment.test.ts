import { expect, test } from "vitest";
import { dottedNames } from "./statement-treatment.ts";

test.each([
  ["REPLACE INTO `percona`.`checksums` SELECT COUNT(*) FROM `shop`.`t`", "percona.checksums"],
  ["update low_priority /* fix */ shop . t set v = 1.5", "shop.t"],
  ["LOAD DATA LOCAL INFILE 'a.csv' IGNORE INTO TABLE shop.t", "shop.t"],
  ["SELECT `shop`.`f`()", "shop.f"],
  ["DELETE FROM data.t WHERE data.t.id = 1", "data.t"],
  ["INSERT INTO t SELECT * FROM percona.checksums", ""],
  ["UPDATE beat b SET b.note = 'FROM shop.t'", ""],
])("the qualified subject of %s is '%s'", (sql, subject) => {
  const subjects = dottedNames(sql, { flavor: "mariadb", version: 101100, sqlMode: "" }).filter(({ isSubject }) => isSubject);
  expect(subjects.map(({ schema, name }) => `${schema}.${name}`).join()).toBe(subject);
});
