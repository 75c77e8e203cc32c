import { mkdtempDisposable, readdir, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { checkHook } from "./check-hook.ts";

test("a hook that cannot start is refused, and nothing of it is run", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-hook-`);
  const { path } = folder;
  const script = `#!/bin/sh\ntouch ${path}/ran\n`;
  await writeFile(`${path}/good one`, script, { mode: 0o700 });
  await writeFile(`${path}/plain`, script, { mode: 0o600 });
  await writeFile(`${path}/windows`, script.replaceAll("\n", "\r\n"), { mode: 0o700 });
  const good = [`'${path}/good one' now`, `D=${path} "$D/good one"`, "exit 3", "if true; then :; fi", `$(touch ${path}/ran)`, "2>&1 true"];
  const bad = [`${path}/missing`, `A=1 ${path}/plain`, `${path}/windows; true`, path, "no-such-program now", "echo 'open", "if true"];
  const passing = [];
  for (const hook of [...good, ...bad]) {
    const refusal = await checkHook(nodeWorld(), hook).catch((error: Error) => error.message);
    if (refusal === undefined) passing.push(hook);
    else expect(refusal).toContain("the hook cannot be run");
  }
  expect(passing).toEqual(good);
  expect(await readdir(path)).not.toContain("ran");
});
