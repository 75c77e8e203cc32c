import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, test } from "vitest";
import { freePort, freePorts } from "./free-port.ts";
import { nodeWorld } from "./node-world.ts";
import type { World } from "./world.ts";

const world = nodeWorld();

test("free ports differ, and lie below those of outgoing connections", async () => {
  const ports = await freePorts(world, 20);
  expect(new Set(ports).size).toBe(20);
  expect(Math.max(...ports)).toBeLessThan(32_768);
});

test("a port that is taken is skipped", async () => {
  await using stack = new AsyncDisposableStack();
  let taken = 0;
  const listen: World["network"]["listen"] = async (...args) => {
    if (taken === 0) taken = stack.use(await world.network.listen(...args)).port;
    return await world.network.listen(...args);
  };
  expect(await freePort({ ...world, network: { ...world.network, listen } })).not.toBe(taken);
  expect(taken).toBeGreaterThan(0);
});

/** A world whose first draw is `port`. */
function drawing(port: number): World {
  const draws = [port];
  return { ...world, random: { ...world.random, between: (low, high) => draws.pop() ?? world.random.between(low, high) } };
}

/** Starts a process that takes a port and runs until it is disposed. */
async function otherProcess(): Promise<AsyncDisposable & { readonly port: number }> {
  const script = `import { freePort, nodeWorld } from "@skein/base"; console.log(await freePort(nodeWorld())); process.stdin.resume();`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", script], { cwd: import.meta.dirname, env: {} });
  const [line] = (await once(child.stdout, "data")) as [Buffer];
  const end = async () => {
    child.stdin.end();
    await once(child, "exit");
  };
  return { port: Number(line.toString()), [Symbol.asyncDispose]: end };
}

test("a port that another process was given is skipped although nothing listens on it", async () => {
  await using other = await otherProcess();
  expect(other.port).toBeGreaterThanOrEqual(15_000);
  expect(await freePort(drawing(other.port))).not.toBe(other.port);
});

test("a port is skipped while it is reserved, and handed out once", async () => {
  const port = 14_999; // below those that other tests are given
  expect(await freePort(drawing(port), [port])).not.toBe(port);
  expect(await freePort(drawing(port))).toBe(port);
  expect(await freePort(drawing(port))).not.toBe(port);
});
