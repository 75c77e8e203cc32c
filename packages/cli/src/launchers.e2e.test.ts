import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { expect, onTestFinished, test } from "vitest";

const world = nodeWorld();
const bin = (name: string) => join(checkoutFolder, "bin", name);

test.each([
  ["dm-master", "--master-addr TAKEN --peer-urls http://FREE", 2],
  ["dm-worker", "--worker-addr TAKEN --join FREE", 2],
  ["pd-server", "--client-urls http://TAKEN --peer-urls http://FREE", 1],
])("%s reports a port that is in use once, and first", async (name, line, code) => {
  const cwd = await mkdtemp(join(tmpdir(), "skein-launcher-test-"));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const listener = await world.network.listen({ host: "127.0.0.1", port: 0, connectionsMax: 1 }, (stream) => stream.destroy());
  onTestFinished(() => listener.close());
  const args = line.replace("TAKEN", `127.0.0.1:${listener.port}`).replace("FREE", `127.0.0.1:${await freePort(world)}`);
  const result = await world.processes.run(bin(name), args.split(" "), { cwd });
  expect(result).toMatchObject({ code, stderr: expect.stringMatching(`^fail to start: .*${listener.port}.*\n$`) });
});

test.each([[[]], [["store"]]])("pd-ctl help %j is --help, also at the prompt", async (topic) => {
  const { stdout } = await world.processes.run(bin("pd-ctl"), [...topic, "--help"]);
  expect(stdout).toContain("Usage:");
  expect(await world.processes.run(bin("pd-ctl"), ["help", ...topic])).toMatchObject({ code: 0, stdout });
  expect((await world.processes.run(bin("pd-ctl"), ["-i"], { input: `help ${topic.join(" ")}\n` })).stdout).toContain(stdout);
});
