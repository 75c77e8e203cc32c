import { expect, test } from "vitest";
import { startMigration } from "./testing/migration.ts";

test("a migrated database that also holds the checkpoints is compared, and replicated both ways", async () => {
  await using migration = await startMigration();
  const { source, target, dmctl, shows, startTask } = migration;
  await dmctl("stop-task t");
  await source.sql("CREATE DATABASE blog; CREATE TABLE blog.post (id INT PRIMARY KEY); INSERT blog.post VALUES (1)");
  const blogTask = (text: string) => text.replace("name: t,", "name: b, meta-schema: blog,").replace("[shop]", "[blog]");
  expect(await startTask(blogTask)).toMatchObject({ result: true });
  await shows("query-status b", '"synced": true');
  // The worker's own comparison may notice the missing row too.
  const sampled = "--accept 36174:blog.post,36188:blog.post";
  await target.sql("DELETE FROM blog.post");
  expect(await dmctl(`cutover b ${sampled},26116`, "true")).toContain("code=43104");
  await target.sql("INSERT blog.post VALUES (1)");

  for (const [command, side, id] of [
    ["cutover b", target, 2],
    ["cutover b --back", source, 3],
    ["cutover b", target, 4],
  ] as const) {
    expect(await dmctl(`${command} ${sampled}`, "true")).toMatch(/\b1 tables are equal.*Verdict: equal/s);
    await side.sql(`INSERT blog.post VALUES (${id})`);
  }
  await expect.poll(() => source.sql("SELECT id FROM blog.post"), { timeout: 60_000 }).toHaveLength(4);
});
