import { expect, test } from "vitest";
import { useLeanServers } from "../testing/lean-servers.ts";
import { isPlainForAscii } from "./core/key-folds.ts";

const servers = useLeanServers("mariadb", "mysql");

test.each(["mariadb", "mysql"] as const)("no collation of %s that counts as plain equates or ignores ASCII characters", async (name) => {
  const server = servers[name];
  const applicable = `SELECT ${name === "mariadb" ? "FULL_" : ""}COLLATION_NAME c, CHARACTER_SET_NAME s
    FROM information_schema.COLLATION_CHARACTER_SET_APPLICABILITY`;
  const plain = (await server.sql(applicable)).filter(({ c }) => isPlainForAscii(c ?? ""));
  expect(plain.length).toBeGreaterThan(10);
  // Between two letters, so that an ignored character equals none.
  const texts = ["", ...Array.from({ length: 95 }, (_, at) => String.fromCodePoint(32 + at))].filter((text) => !/[A-Z]/.test(text));
  const rows = texts.map((text) => `(x'${Buffer.from(`0${text}0`).toString("hex")}')`);
  await server.sql(`CREATE DATABASE d; CREATE TABLE d.t (v VARBINARY(3)); INSERT d.t VALUES ${rows.join()}`);
  const counts = plain.map(({ c, s }) => `SELECT '${c}' c FROM d.t HAVING COUNT(DISTINCT CONVERT(v USING ${s}) COLLATE ${c}) < COUNT(*)`);
  expect(await server.sql(counts.join(" UNION ALL "))).toEqual([]);
});
