import { nodeWorld } from "@skein/base";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { compareCommand } from "./compare-command.ts";

const world = nodeWorld();

test("the exit code is 0 only if tables were compared and are equal", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const command = compareCommand({ SKEIN_SOURCE_PASSWORD: source.password, SKEIN_TARGET_PASSWORD: target.password });
  const run = async (database: string) => {
    const lines: string[] = [];
    const out = (line: string) => void lines.push(line);
    const io = { out, err: out, write: out, isTerminal: false, columns: 100, rows: 24 };
    const servers = Object.entries({ source, target }).map(([side, { user, host, port }]) => `--${side}=${user}@${host}:${port}`);
    const job = await command.parse({ args: [...servers, "--database", database], io, world, signal: new AbortController().signal });
    return [await job(), ...lines];
  };
  for (const server of [source, target]) await server.sql("CREATE DATABASE `ü`; CREATE TABLE `ü`.t (`ä'` INT PRIMARY KEY) SELECT 1 `ä'`");
  expect(await run("ü")).toEqual([0, "`ü`.`t`: equal, 1 rows", "Equal: 1 rows in 1 tables."]);
  await target.sql("DELETE FROM `ü`.t");
  expect(await run("ü")).toEqual([1, "`ü`.`t`: different", `  ä'="1": missing in the target`, "Different: 1 of 1 tables."]);
  await expect(run("typo")).rejects.toMatchObject({ code: 43102 });
  await target.sql("SET PASSWORD = PASSWORD('other')");
  await expect(run("ü")).rejects.toMatchObject({ code: 43114, detail: `cannot connect to the target at ${target.host}:${target.port}` });
});
