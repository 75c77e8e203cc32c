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

test("reserved ports are skipped although nothing listens on them", async () => {
  const last = await freePort(world);
  const reserved = [last + 1, last + 2, last + 3];
  expect(reserved).not.toContain(await freePort(world, reserved));
});
