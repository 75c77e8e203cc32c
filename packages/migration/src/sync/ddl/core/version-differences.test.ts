import { expect, test } from "vitest";
import { dependsOnVersion } from "./version-differences.ts";

test.each([
  ["ALTER TABLE c ADD FOREIGN KEY (n) REFERENCES p", true],
  ["ALTER TABLE c ADD FOREIGN KEY (n) REFERENCES `d`.`p` ON DELETE CASCADE", true],
  ["ALTER TABLE c ADD n INT REFERENCES p (id)", true],
  ["ALTER TABLE c ADD FOREIGN KEY (n) REFERENCES p (id)", false],
  ["ALTER TABLE c ADD FOREIGN KEY (n) REFERENCES `d`.`p` (id)", false],
])("MySQL 9 and 8 read %s differently: %s", (sql, differs) => {
  expect(dependsOnVersion({ sql, defaultCollations: [] }, { flavor: "mysql", sqlMode: "" }, 90_700, 80_033)).toBe(differs);
});

test.each([
  ["CHARSET=utf8mb4", true],
  ["CHARSET=utf8mb4 COLLATE=DEFAULT", true],
  ["CHARSET=utf8mb4 COLLATE=utf8mb4_bin", false],
  ["CHARACTER SET `utf8mb4` COLLATE utf8mb4_bin", false],
])("MariaDB 10 would choose another collation than MariaDB 11 for %s: %s", (options, differs) => {
  const event = { sql: `CREATE TABLE t (a TEXT) ${options}`, defaultCollations: [{ charset: "utf8mb4", collation: 2304 }] };
  expect(dependsOnVersion(event, { flavor: "mariadb", sqlMode: "" }, 110_809, 101_119)).toBe(differs);
});
