import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { parseSource } from "../config/source-yaml.ts";
import { createDumpUnit } from "../copy/dump/dump-unit.ts";
import { probeSource } from "../master/source-setup.ts";
import { catchUp, copyWith } from "../sync/testing/history.ts";
import { never, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { checkTask } from "./check-task.ts";

test("an old source is refused when it is added, checked, copied, dumped or replicated", async () => {
  await using source = await startMariadb(world, { settings: { version: "10.6.4-MariaDB" } });
  await using target = await startMariadb(world);
  await source.sql("CREATE DATABASE d; CREATE TABLE d.t SELECT 1 id");
  const config = testSubtask(source, target, { ignoreCheckingItems: ["version"] });
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-old-`);
  await using dump = createDumpUnit(world, { ...config, mode: "dump", loader: { ...config.loader, dir: folder.path } });
  const uses = [
    () => probeSource(world, { ...parseSource("{source-id: s, from: {host: h}}"), from: config.from }, String, never),
    () => checkTask(world, [config]),
    () => copyWith({ ...config, mode: "full" }),
    () => dump.run(never),
    () => catchUp(config),
  ];
  for (const use of uses) await expect(use(), String(use)).rejects.toMatchObject({ code: 26100 });
  expect(await target.sql("SHOW DATABASES LIKE 'd'")).toEqual([]);
});
