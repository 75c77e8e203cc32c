import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { expect, onTestFinished, test } from "vitest";

const { processes } = nodeWorld();
const playground = [join(checkoutFolder, "packages/cli/src/main.ts"), "playground"];
const name = `--name=dsc-${process.pid}`;

test("the quick start's playground works, on mirrored disks", { timeout: 300_000 }, async () => {
  const page = await readFile(join(checkoutFolder, "docs/shared-disk/quick-start.md"), "utf8");
  const flags = /(?<=playground )--[^#\n]+/.exec(page)?.[0].trim().split(" ") ?? [];
  const child = processes.spawn(process.execPath, [...playground, name, ...flags, "--mirrored"]);
  onTestFinished(async () => {
    child.kill("SIGINT");
    await child.exited;
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream?.on("data", (part: Buffer) => {
      output += part.toString();
    });
  await expect.poll(() => output, { timeout: 120_000 }).toMatch(/control it|skein:/);
  expect(output).toContain("ready");

  const orders = page.match(/(?<=playground ctl )[^#\n]+/g) ?? [];
  expect(orders).toHaveLength(5);
  const ctl = (order: string) => processes.run(process.execPath, [...playground, "ctl", name, ...order.trim().split(" ")]);
  const expectObeyed = async (...all: string[]) => {
    for (const order of all) expect({ order, ...(await ctl(order)) }).toMatchObject({ order, code: 0, stderr: "" });
  };
  await expectObeyed(...orders, "kill DSC1");
  expect((await ctl("add-node")).stderr).toContain("DSC1 is not running");
  await expectObeyed("restart DSC1", "remove-node 2", "check", "stop");
  expect(await child.exited).toMatchObject({ code: 0 });
});
