import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { describe } from "vitest";
import { Simulation } from "./simulation.ts";
import { type DiskBench, diskContract } from "./testing/disk-contract.ts";
import { clockContract, type InWorld, networkContract } from "./testing/world-contract.ts";

async function realDisk(): Promise<DiskBench> {
  const folder = await mkdtempDisposable(join(tmpdir(), "skein-disk-"));
  return { disk: nodeWorld().disk, root: folder.path, [Symbol.asyncDispose]: () => folder.remove() };
}

async function virtualDisk(): Promise<DiskBench> {
  const { disk } = new Simulation({ seed: 1 }).world("node");
  await disk.makeFolder("/data");
  return { disk, root: "/data", [Symbol.asyncDispose]: async () => {} };
}

const inProcess: InWorld = (body) => body(nodeWorld());
const inSimulation: InWorld = (body) => {
  const simulation = new Simulation({ seed: 1 });
  return simulation.complete(body(simulation.world("node")));
};

describe.each([
  ["the real World", realDisk, inProcess],
  ["a simulated World", virtualDisk, inSimulation],
] as const)("%s", (_name, openDisk, inWorld) => {
  describe("disk", () => diskContract(openDisk));
  describe("clock", () => clockContract(inWorld));
  describe("network", () => networkContract(inWorld));
});
