import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { emptyTableFilter, type SubtaskConfig } from "../config/subtask-config.ts";
import { world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { checkTask } from "./check-task.ts";

test("the prechecks refuse a task that would read what it writes", async () => {
  await using server = await startMariadb(world, { serverId: 1 });
  await using twin = await startMariadb(world, { serverId: 1 });
  await server.sql("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY)");
  const usual = testSubtask(server, server, { mode: "all" });
  const isRefused = async (doDbs: string[], change: Partial<SubtaskConfig>) => {
    const { passed, text } = await checkTask(world, [{ ...usual, blockAllowList: { ...usual.blockAllowList, doDbs }, ...change }]);
    return !passed && text.includes("code=26157");
  };
  const extracts = { extractTable: null, extractSchema: null, extractSource: null };
  const routes = [{ schemaPattern: "shop", tablePattern: "", targetSchema: "shop_all", targetTable: "", ...extracts }];
  expect(await isRefused(["shop"], {})).toBe(true);
  expect(await isRefused(["shop"], { mode: "full" })).toBe(true);
  expect(await isRefused(["shop*"], { routes })).toBe(true);
  expect(await isRefused(["shop*"], { routes, mode: "full" })).toBe(false);
  expect(await isRefused(["shop"], { routes })).toBe(false);
  expect(await isRefused(["shop"], { to: testSubtask(server, twin).to })).toBe(false);
});

test("the prechecks refuse a task whose changes another task would bring back", async () => {
  await using one = await startMariadb(world);
  await using other = await startMariadb(world);
  await one.sql("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY)");
  const own = testSubtask(one, other, { mode: "all", blockAllowList: { ...emptyTableFilter, doDbs: ["shop"] } });
  const back = testSubtask(other, one, { name: `${own.name}-back`, sourceId: "new" });
  const verdict = async (stage: "started" | "stopped", change: Partial<SubtaskConfig> = {}) => {
    // That leaves the failures.
    const { passed, text } = await checkTask(world, [{ ...own, accept: ["26158"] }], { [stage]: [{ ...back, ...change }] });
    return { passed, isNamed: text.includes("26158") };
  };
  expect(await verdict("started")).toEqual({ passed: false, isNamed: true });
  expect(await verdict("started", { to: { ...back.to, host: "localhost" } })).toEqual({ passed: false, isNamed: true });
  expect(await verdict("stopped")).toEqual({ passed: true, isNamed: true });
  const harmless: Partial<SubtaskConfig>[] = [
    { blockAllowList: { ...back.blockAllowList, doDbs: ["blog"] } },
    { to: { ...back.from, host: "localhost" } },
    { mode: "full" },
    { name: `${own.name}-back`, sourceId: `${own.name}-target` },
  ];
  for (const change of harmless) expect(await verdict("started", change)).toEqual({ passed: true, isNamed: false });
});

test("the prechecks warn of a task that would bring back tables which do not exist yet", async () => {
  await using one = await startMariadb(world);
  await using other = await startMariadb(world);
  const [own, back] = [testSubtask(one, other, { mode: "all" }), testSubtask(other, one, { name: "fallback", sourceId: "new" })];
  const verdict = async (ownDbs: string[], backDbs: string[], mode: SubtaskConfig["mode"] = "all") => {
    const listed = (subtask: SubtaskConfig, doDbs: string[]) => ({ ...subtask, blockAllowList: { ...subtask.blockAllowList, doDbs } });
    const { report, text } = await checkTask(world, [{ ...listed(own, ownDbs), mode }], { started: [listed(back, backDbs)] });
    expect(report.summary.failed).toBe(0);
    return /26158.*?replicates (\S+)/.exec(text)?.[1];
  };
  expect(await verdict(["shop"], ["shop"])).toBe("`shop`.`*`");
  expect(await verdict(["shop*"], ["shop_1"])).toBe("`shop_1`.`*`");
  expect(await verdict([], [])).toBe("`*`.`*`");
  expect(await verdict(["shop"], ["blog"])).toBeUndefined();
  expect(await verdict(["shop"], ["shop"], "full")).toBeUndefined();
});
