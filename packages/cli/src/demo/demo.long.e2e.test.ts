import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { expect, test } from "vitest";

test("migrates into tidb-server and ends with both sides equal", async () => {
  const args = [join(checkoutFolder, "packages/cli/src/main.ts"), "demo", "--target", "tidb", "--rows", "20_000", "--seconds", "2"];
  const { code, stdout, stderr } = await nodeWorld().processes.run(process.execPath, args);
  expect(stdout, stderr).toContain("EQUAL: every row of the source is in the target");
  expect(code).toBe(0);
});
