import { expect, test } from "vitest";
import { foreignCheckpoints } from "./foreign-checkpoints.ts";

test.each([
  ["dm_meta", ["old_syncer_checkpoint", "shop_syncer_checkpoint"], ["fail"]],
  ["dm_meta", ["old_loader_checkpoint"], ["warn"]],
  ["dm_meta", ["shop_orders"], []],
  ["history", ["shop_syncer_checkpoint"], []],
])("routed to %s, the source's %j gives %j", (schema, names, severities) => {
  const tables = names.map((table) => ({ schema: "dm_meta", table, route: { schema, table } }));
  expect(foreignCheckpoints({ name: "shop", metaSchema: "dm_meta" }, tables).map(({ severity }) => severity)).toEqual(severities);
});
