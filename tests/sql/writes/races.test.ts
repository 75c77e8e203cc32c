import { openDatabase } from "@skein/sql/testing";
import { test } from "vitest";
import { expectConstraintsHold } from "./races.ts";

test("concurrent writes leave no orphan and lose no upsert", async () => {
  await using database = await openDatabase();
  await expectConstraintsHold(await Promise.all([1, 2, 3, 4].map(() => database.connect())), 60);
});
