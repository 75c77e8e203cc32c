import { expect, test } from "vitest";
import { prepare } from "../testing/history.ts";
import { useLeanServers } from "../testing/lean-servers.ts";
import { comparedWarnings, start, synced } from "../testing/running-unit.ts";

const servers = useLeanServers("mariadb", "other", "mysql");
const [latin1, utf8] = ["CHAR(19) CHARSET latin1", "CHAR(19) CHARSET utf8mb4"];

test.each([
  ["TIMESTAMP NULL", "DATETIME", "MODIFY v DATETIME", "other", 1],
  ["TIMESTAMP NULL", "DATETIME", "MODIFY v DATETIME", "mysql", 1],
  ["TIMESTAMP NULL", "DATETIME", "MODIFY v TIMESTAMP(3) NULL", "other", 1],
  ["TIMESTAMP NULL", "DATETIME", "MODIFY v TIMESTAMP NULL COMMENT 'paid'", "other", 1],
  ["TIMESTAMP NULL", "DATETIME", "ADD n INT FIRST, CHANGE v w DATETIME", "other", 1],
  ["TIMESTAMP NULL", "DATETIME", "ADD w DATETIME DEFAULT (v)", "other", 1],
  ["DATETIME", "DATETIME(3)", "MODIFY v CHAR(30)", "other", 1],
  ["FLOAT", "DECIMAL(30,2)", "MODIFY v DOUBLE", "other", 1],
  ["BIGINT(15) ZEROFILL", "BIGINT UNSIGNED", "MODIFY v VARCHAR(20)", "other", 1],
  [latin1, utf8, "MODIFY v VARBINARY(99)", "other", 1],
  [latin1, utf8, "CONVERT TO CHARSET binary", "other", 1],
  [latin1, utf8, "MODIFY v TEXT CHARSET utf8mb4", "other", 0],
  ["TIMESTAMP NULL", "DATETIME", "ADD n INT, RENAME COLUMN v TO w", "other", 0],
  ["TIMESTAMP NULL", "DATETIME", "DROP v, ADD w INT", "other", 0],
  ["TIMESTAMP NULL", "TIMESTAMP NULL", "MODIFY v DATETIME", "other", 0],
  ["TIMESTAMP NULL", "TIMESTAMP NULL", "MODIFY v DATETIME", "mysql", 0],
] as const)(
  "a %s that the target has as %s, after %s in %s, gives %d warnings about its rows",
  async (own, there, change, target, count) => {
    const table = (type: string) => `CREATE TABLE t (id INT, v ${type})`;
    const copied = `${table(own)}; INSERT t VALUES (1, ${own === "FLOAT" ? "19.5" : "20200101100000"})`;
    const config = await prepare(servers.mariadb, servers[target], { prepared: table(there), copied, logged: "DO 0" });
    const running = start(config);
    try {
      await synced(running, config);
      await comparedWarnings(running);
      await servers.mariadb.sql(`SET time_zone = '+00:00'; ALTER TABLE d.t ${change}`);
      await synced(running, config);
      const doubts = (await comparedWarnings(running)).filter(({ detail }) => detail.includes("had another type in the target"));
      expect(doubts).toHaveLength(count);
    } finally {
      await running.kill();
    }
  },
);
