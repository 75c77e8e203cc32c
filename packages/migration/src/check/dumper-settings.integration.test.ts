import { nodeWorld } from "@skein/base";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { testSubtask } from "../testing/subtask.ts";
import { dumperProblems, unevenSelection } from "./dumper-settings.ts";
import { open, readSource } from "./source-facts.ts";

const world = nodeWorld();
const { signal } = new AbortController();

test("settings of `mydumpers` that select nothing, or other rows than they seem to, get a warning", async () => {
  await using server = await startMariadb(world, { settings: { "default-time-zone": "+08:00" } });
  await using other = await startMariadb(world, { settings: { "default-time-zone": "+00:00" } });
  await server.sql("CREATE DATABASE shop; CREATE TABLE shop.a (id INT, at TIMESTAMP NULL); CREATE TABLE shop.b LIKE shop.a");
  const usual = testSubtask(server, other);
  await using source = await open(world, usual.from, "upstream", signal);
  await using target = await open(world, usual.to, "downstream", signal);
  const cases: [where: string, extraArgs: string, timezone: string, expected: RegExp][] = [
    ["", "-T 'shop.a, shop.b'", "", /^$/],
    ["", "-T shop.a,b", "", /^warn .*26173.*extra-args: -T "b" matches no table; write schema.table,/],
    ["", "-B shop,shopx", "", /^warn .*26173.*extra-args: -B "shopx" matches no database/],
    ["", "-f shop.x*", "", /^warn .*26173.*extra-args: -f leaves no table/],
    ["id > 1", "--where id<4", "", /^warn `--where` in `extra-args` replaces `where`/],
    ["id > 1", "", "", /^$/],
    ["id > 1 -- the recent ones", "", "", /^$/],
    ["`AT` > '2025-01-01'", "", "", /^warn `where` is read in the source's time zone/],
    ["id > UNIX_TIMESTAMP('2025-01-01')", "", "", /^warn `where` is read in the source's time zone/],
    ["at > '2025-01-01'", "", "Asia/Shanghai", /^$/],
    ["at > '2025-01-01'", "", "Europe/Berlin", /^warn the source does not know Europe\/Berlin/],
  ];
  for (const [where, extraArgs, timezone, expected] of cases) {
    const facts = await readSource({ ...usual, timezone, dumper: { ...usual.dumper, where, extraArgs } }, source, signal);
    const problems = await dumperProblems(facts, target, signal);
    expect(problems.map(({ severity, short_error }) => `${severity} ${short_error}`).join("\n"), `${where} ${extraArgs}`).toMatch(expected);
  }
  const uneven = async (extraArgs: string) => {
    const blockAllowList = { ...usual.blockAllowList, ignoreTables: [{ schema: "shop", table: "b" }] };
    const facts = await readSource({ ...usual, blockAllowList, dumper: { ...usual.dumper, extraArgs } }, source, signal);
    return unevenSelection(facts).map(({ short_error }) => short_error);
  };
  expect(await uneven("-T shop.a")).toEqual([]);
  expect(await uneven("-T shop.b")).toEqual([
    expect.stringMatching(/only later changes: shop.a$/),
    expect.stringMatching(/not replicated: shop.b$/),
  ]);
});
