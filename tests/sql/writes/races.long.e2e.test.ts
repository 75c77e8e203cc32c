import { nodeWorld } from "@skein/base";
import { test } from "vitest";
import { openSqlCluster } from "../../support/sql-cluster.ts";
import { expectConstraintsHold } from "./races.ts";

test("concurrent writes through two servers leave no orphan and lose no upsert", async () => {
  await using cluster = await openSqlCluster(nodeWorld(), "write-races", { stores: 1, servers: 2 });
  await expectConstraintsHold(await Promise.all([0, 0, 0, 1, 1].map((server) => cluster.connect(server))), 200);
});
