import { expect, test } from "vitest";
import { checkTask } from "../../check/check-task.ts";
import { check, prepare, warningsOf } from "../testing/history.ts";
import { useLeanServers } from "../testing/lean-servers.ts";
import { world } from "../testing/running-unit.ts";

const servers = useLeanServers("mariadb", "other");

const values = {
  TIME: ["-838:59:59", "-00:00:00.654321", "-01:02:03.000999", "00:00:00", "12:34:56.100001", "838:59:59.999999"],
  DATETIME: ["0000-00-00", "0001-01-01 00:00:00.000001", "2024-00-00", "2024-02-29 12:34:56.054321", "9999-12-31 23:59:59.999999"],
  TIMESTAMP: ["0000-00-00", "1970-01-01 00:00:01.012345", "2024-02-29 12:34:56.654321", "2038-01-19 03:14:07.999999"],
};

test("times in the format of MariaDB before 10.1 arrive with any number of digits", async () => {
  const digits = [0, 1, 2, 3, 4, 5, 6];
  const types = Object.entries(values);
  const tables = types.map(([type]) => `CREATE TABLE t${type} (${digits.map((n) => `c${n} ${type}(${n}) NULL`).join()}, n INT);`);
  const changes = types.map(([type, texts]) => {
    const rows = texts.map((text, n) => `(${digits.map(() => `'${text}'`).join()}, ${n})`);
    return `INSERT t${type} VALUES ${rows.join()}; UPDATE t${type} SET n = n + 10;`;
  });
  await check(servers.mariadb, servers.other, {
    copied: `SET GLOBAL mysql56_temporal_format = OFF; ${tables.join("")}`,
    logged: `SET sql_mode = '', time_zone = '+00:00'; ${changes.join("")}`,
  });
});

test("the status names a table that is created in that format later, and leaves copied ones to the prechecks", async () => {
  const copied = "SET GLOBAL mysql56_temporal_format = OFF; CREATE TABLE early (t TIME)";
  const warningsAfter = async (logged: string) => warningsOf(await prepare(servers.mariadb, servers.other, { copied, logged }));
  expect(await warningsAfter("INSERT early VALUES (1)")).toEqual([]);
  expect(await warningsAfter("CREATE TABLE late (t TIME)")).toMatchObject([
    { code: 26146, detail: expect.stringContaining("`d`.`late` differently: times in the format of MariaDB 5.3") },
  ]);
});

test("the prechecks name the tables in that format", async () => {
  const logged = "SET GLOBAL mysql56_temporal_format = OFF; CREATE TABLE a (t TIME); CREATE TABLE b (t TIME)";
  const config = await prepare(servers.mariadb, servers.other, { copied: "DO 0", logged });
  const { text } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
  expect(text).toMatch(/26146.*`d`.`a` and 1 more differently: times in the format/);
});
