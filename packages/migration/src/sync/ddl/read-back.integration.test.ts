import { openConnection } from "@skein/mysql";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { loadCopyState } from "../../copy/copy-store.ts";
import { endpointOf } from "../../endpoint.ts";
import { catchUp, copyWith, prepare } from "../testing/history.ts";
import { world } from "../testing/running-unit.ts";

test("a sequence replaces a table that replication has not met yet", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world, { release: "mariadb-11" });
  const logged = "CREATE OR REPLACE SEQUENCE t; DO NEXTVAL(t)";
  const config = { ...(await prepare(source, target, { copied: "DO 0", logged: "CREATE TABLE t (n BIGINT)" })), meta: null };
  await copyWith({ ...config, name: "whole", mode: "all" });
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const copy = await loadCopyState(connection, { ...config, name: "whole" }, "mariadb");
  await source.sql(`USE d; ${logged}`);
  await catchUp({ ...config, name: "whole", mode: "all" }, world, copy);
  expect(await target.sql("SELECT NEXTVAL(d.t) n")).toEqual([{ n: "1001" }]);
});
