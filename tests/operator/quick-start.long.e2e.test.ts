/** Follows docs/operator/quick-start.md word for word, except for the databases' addresses. */
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder, startMariadb } from "@skein/servers";
import { expect, test, vi } from "vitest";
import { codeBlocks } from "../support/manual.ts";
import { startTestHosts } from "./hosts/test-hosts.ts";

const [build = "", ...lines] = codeBlocks("docs/operator/quick-start.md", "sh").flatMap((block) => block.split("\n"));
const patiently = { timeout: 180_000, interval: 500 };

test("the runbook leads to a migration that survives the loss of its host", { timeout: 1_200_000 }, async () => {
  const outside = nodeWorld();
  await using hosts = await startTestHosts(3);
  await using source = await startMariadb(outside, { user: "skein", password: "secret" });
  await using target = await startMariadb(outside, { user: "skein", password: "secret" });
  await Promise.all([hosts.expose(source.port), hosts.expose(target.port)]);
  await source.sql("CREATE DATABASE shop; USE shop; CREATE TABLE orders (id INT PRIMARY KEY) SELECT seq AS id FROM seq_1_to_1000");
  await cp(hosts.keyFile, join(hosts.folder, ".ssh/id_ed25519"));
  const shell = async (script: string, world = hosts.world) => {
    const options = { cwd: checkoutFolder, env: { HOME: hosts.folder, TIUP_HOME: "", TIUP_MIRRORS: "" }, input: "y\n" };
    const { code, stdout, stderr } = await world.processes.run("sh", ["-exc", script], options);
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  };
  const orders = "SELECT COUNT(*), SUM(id) FROM shop.orders";
  const inSync = () => vi.waitFor(async () => expect(await target.sql(orders)).toEqual(await source.sql(orders)), patiently);

  await shell(build, outside);
  const shown = await shell(
    lines
      .join("\n")
      .replace("203.0.113.5, port: 3306", `${hosts.controlAddress}, port: ${source.port}`)
      .replace("203.0.113.9, port: 3306", `${hosts.controlAddress}, port: ${target.port}`),
  );
  expect(
    shown
      .match(/(?<=linux\/\w+ +)[A-Z]\S+/g)
      ?.toSorted()
      .join(" "),
  ).toBe("Free Free Free Healthy Healthy Healthy|L Up Up");
  await inSync();
  await shell("bin/tiup dm check prod --cluster");

  const display = () => shell("bin/tiup dm display prod");
  const busy = /^(\S+):8262 .* Bound /m.exec(await display())?.[1] ?? "";
  await hosts.crash(busy);
  await source.sql("DELETE FROM shop.orders WHERE id % 3 = 0");
  await inSync();
  expect(await display()).toMatch(new RegExp(`${busy}:8261 .* Down [^]*${busy}:8262 .* Offline `));
  await hosts.boot(busy);
  await vi.waitFor(async () => expect(await display()).not.toMatch(/Down|Offline|Unhealthy|N\/A/), patiently);
});
