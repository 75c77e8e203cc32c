/** The playground's control port, with authorised and unauthorised callers. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { nodeWorld } from "@skein/base";
import { checkoutFolder, makePrivateFolder } from "@skein/servers";
import { expect, test } from "vitest";
import { askControl, readControl, serveControl } from "./control.ts";

const world = nodeWorld();

test("commands need the token; garbage, long lines and idle connections block no one", async () => {
  const name = `control-test-${process.pid}`;
  const asked: (readonly string[])[] = [];
  await using _control = await serveControl(world, name, async (words) => {
    asked.push(words);
    return ["done"];
  });
  const port = (await readControl(world, name))?.port ?? 0;
  const say = async (...parts: readonly (string | Uint8Array)[]) => {
    const socket = connect(port, "127.0.0.1");
    let text = "";
    socket.on("error", () => {});
    socket.on("data", (part: Buffer) => (text += part.toString("utf8")));
    for (const part of parts) socket.write(part);
    await once(socket, "close").catch(() => {});
    return text;
  };
  const wrong = `${JSON.stringify({ ok: false, lines: ["wrong token"] })}\n`;
  for (const line of [
    "null",
    "[]",
    "7",
    "{}",
    "x",
    "[".repeat(60_000),
    '{"token": {"__proto__": 1}}',
    JSON.stringify({ token: "", words: ["down"] }),
  ])
    expect([line.slice(0, 20), await say(`${line}\n`)]).toEqual([line.slice(0, 20), wrong]);
  expect(await say("x".repeat(64 * 1024), "y".repeat(64 * 1024))).toContain("too long");
  await say(world.random.bytes(1_000), "\n");
  const silent = Array.from({ length: 12 }, () => connect(port, "127.0.0.1").on("error", () => {}));
  expect(await askControl(world, name, ["status"])).toEqual({ ok: true, lines: ["done"] });
  for (const socket of silent) socket.destroy();
  expect(asked).toEqual([["status"]]);
});

test("an interrupted ctl stops waiting, and says that its command continues", async () => {
  const name = `control-test-long-${process.pid}`;
  const [received, finished] = [Promise.withResolvers<void>(), Promise.withResolvers<readonly string[]>()];
  await using _control = await serveControl(world, name, () => {
    received.resolve();
    return finished.promise;
  });
  const main = join(checkoutFolder, "packages/cli/src/main.ts");
  const ctl = spawn(process.execPath, [main, "playground", "ctl", "--name", name, "rejoin", "east"]);
  await received.promise;
  ctl.kill("SIGINT");
  const [stderr, exit] = await Promise.all([textOf(ctl.stderr), once(ctl, "exit")]);
  finished.resolve([]);
  expect(exit).toEqual([130, null]);
  expect(stderr).toMatch(/interrupted\. The playground keeps running, and finishes the command/);
});

test("a killed playground's file is ignored, even if its pid has been reused", async () => {
  const name = `control-test-left-${process.pid}`;
  const path = join(checkoutFolder, ".cache", "playground", `${name}.json`);
  try {
    let port = 0;
    {
      await using _control = await serveControl(world, name, async () => []);
      port = (await readControl(world, name))?.port ?? 0;
      expect(port).toBeGreaterThan(0);
    }
    expect(await readControl(world, name), "who ends takes its file away").toBeNull();
    for (const text of [JSON.stringify({ port, token: "x", pid: process.pid }), "", "null", '{"port": "x"}']) {
      await world.disk.writeFileAtomic(path, text);
      expect(await readControl(world, name)).toBeNull();
      expect(await askControl(world, name, ["status"])).toBeNull();
    }
  } finally {
    await world.disk.remove(path);
  }
});

test("a playground that is still exiting leaves the file of its successor alone", async () => {
  const name = `control-test-next-${process.pid}`;
  const marker = await makePrivateFolder(world, "control-test");
  const script = `
    import { nodeWorld } from "@skein/base";
    import { removeAtEnd } from "@skein/servers";
    import { serveControl } from "./control.ts";
    const [world, name, marker] = [nodeWorld(), ...process.argv.slice(1)];
    await (await serveControl(world, name, async () => []))[Symbol.asyncDispose]();
    removeAtEnd(world, marker);
    console.log("stopped");
    process.stdin.resume();`;
  const old = spawn(process.execPath, ["--input-type=module", "-e", script, name, marker], { cwd: import.meta.dirname });
  await once(old.stdout, "data");
  await using _control = await serveControl(world, name, async () => ["done"]);
  old.kill("SIGKILL");
  await expect.poll(() => world.disk.stat(marker), { timeout: 30_000 }).toBeNull();
  expect(await askControl(world, name, ["status"])).toEqual({ ok: true, lines: ["done"] });
});
