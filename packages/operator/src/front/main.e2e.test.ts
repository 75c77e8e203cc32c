import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { expect, test } from "vitest";

test("a component gets its password, but the process list does not show it for tiup", async () => {
  await using home = await mkdtempDisposable(join(tmpdir(), "skein-tiup-"));
  const component = join(home.path, "component");
  await writeFile(component, '#!/bin/sh\necho "$2"; ps -ww -o args= -p $PPID\n', { mode: 0o755 });
  const args = ["--binpath", component, "dmctl", "encrypt", "hunter2"];
  const { stdout } = await nodeWorld().processes.run(join(checkoutFolder, "bin/tiup"), args, { env: { TIUP_HOME: home.path } });
  expect(stdout).toMatch(/^hunter2\ntiup .* dmctl encrypt \*{6} *\n$/);
});
