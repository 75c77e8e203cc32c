/** Servers whose default charset has characters that end in the byte of a backslash or a backtick. */
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { prepare, warningsOf } from "./testing/history.ts";
import { expectEqual, world } from "./testing/running-unit.ts";

const starters = { MariaDB: startMariadb, MySQL: startMysql };

test.each([
  { from: "MariaDB", own: "gbk", to: "MySQL", other: "gb18030", text: "淺昤中" },
  { from: "MySQL", own: "cp932", to: "MariaDB", other: "sjis", text: "表チソ" },
  { from: "MariaDB", own: "big5", to: "MariaDB", other: "gbk", text: "功許蓋" },
] as const)("a $from with $own is migrated to a $to with $other", async ({ from, own, to, other, text }) => {
  const settings = (charset: string) => ({ "character-set-server": charset, "init-connect": `SET NAMES ${charset}` });
  await using source = await starters[from](world, { settings: settings(own) });
  await using target = await starters[to](world, { settings: settings(other) });
  const table = (name: string) =>
    `CREATE TABLE ${name} (k VARCHAR(9) PRIMARY KEY, \`${text}\` VARCHAR(9) DEFAULT '${text}', e ENUM('a', '${text}')) COMMENT '${text}';
    INSERT ${name} (k, e) VALUES ('${text}', '${text}'), ('\\\\', 'a')`;
  const logged = `${table(`\`${text}\``)}; UPDATE t SET k = CONCAT(k, '${text}'); ALTER TABLE t ADD n CHAR(3) DEFAULT '${text}'`;
  expect(await warningsOf(await prepare(source, target, { copied: table("t"), logged }))).toEqual([]);
  expect(await expectEqual(source, target, "d")).toBe(4);
  const charsets = "SELECT DISTINCT CHARACTER_SET_NAME c FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'd'";
  expect(await target.sql(charsets)).toEqual([{ c: own }]);
});
