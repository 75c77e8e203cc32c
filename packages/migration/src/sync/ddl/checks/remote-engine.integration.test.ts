import { startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { checkTask } from "../../../check/check-task.ts";
import { catchUp, copyWith, doubtsOf, prepare } from "../../testing/history.ts";
import { world } from "../../testing/running-unit.ts";

test("a FEDERATED table's remote rows are never written through the target", async () => {
  const options = { release: "mysql-8", settings: { federated: "ON" } } as const;
  await using source = await startMysql(world, options);
  await using target = await startMysql(world, options);
  const address = `mysql://${source.user}:${source.password}@127.0.0.1:${source.port}/remote/r`;
  const create = `CREATE TABLE d.f (id INT) ENGINE=FEDERATED CONNECTION='${address}'`;
  await source.sql("CREATE DATABASE remote; CREATE TABLE remote.r (id INT)");
  const prepareWith = async (logged: string) => {
    await target.sql("DROP DATABASE IF EXISTS remote");
    const usual = await prepare(source, target, { copied: "DO 0", logged });
    return { ...usual, blockAllowList: { ...usual.blockAllowList, ignoreDbs: ["remote"] } };
  };
  const config = await prepareWith(`${create}; INSERT f VALUES (1)`);
  const full = { ...config, name: "again", mode: "full", meta: null } as const;
  const refusal = { code: 36202, message: expect.stringContaining("`d`.`f`") };

  await expect(catchUp(config)).rejects.toThrow(new RegExp(`36202.*${source.user}:\\*{6}@`, "s"));
  await expect(copyWith(full)).rejects.toMatchObject(refusal);
  expect(await checkTask(world, [full])).toMatchObject({ passed: false, text: expect.stringContaining("36202") });
  expect(await target.sql("SHOW TABLES FROM d")).toEqual([]);

  await source.sql("CREATE USER another; GRANT ALL ON remote.* TO another");
  await target.sql(create.replace(`${source.user}:${source.password}@`, "another@"));
  await expect(copyWith(full)).rejects.toMatchObject(refusal);
  expect(await checkTask(world, [config])).toMatchObject({ passed: false, text: expect.stringContaining("36202") });

  await target.sql("DROP TABLE d.f; CREATE TABLE d.f (id INT)");
  expect(await checkTask(world, [full])).toMatchObject({ passed: true });
  await copyWith(full);
  for (const rows of await Promise.all([target.sql("SELECT id FROM d.f"), source.sql("SELECT id FROM remote.r")]))
    expect(rows).toEqual([{ id: "1" }]);
  expect(String(await doubtsOf({ ...config, name: "later", meta: null })), "the warning about the engine").toContain(
    `${source.user}:******@`,
  );

  const like = await prepareWith(`${create.replace("d.f", "remote.f")}; CREATE TABLE f LIKE remote.f`);
  await expect(catchUp(like)).rejects.toThrow("36202");
  await source.sql("DROP TABLE remote.f");
  const byDefault = await prepareWith(`SET default_storage_engine = FEDERATED; ${create.replace("ENGINE=FEDERATED", "")}`);
  await expect(catchUp(byDefault)).rejects.toThrow("36202");
});
