import type { BinlogPiece } from "@skein/mysql";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { Segment } from "./segment.ts";

const at = (offset: number) => ({ file: "bin.000001", offset, gtidSet: null });

test("bytes whose sync failed are pulled again, even if the next sync succeeds", async () => {
  const sim = new Simulation({ seed: 1 });
  const world = sim.world("worker");
  const { disk } = sim.node("worker");
  const segment = new Segment(world, "/relay", "1.000001", at(4));
  async function* pieces(): AsyncIterable<BinlogPiece> {
    await world.clock.sleep(2000);
    yield { bytes: new Uint8Array(10), complete: at(14) };
    await world.clock.sleep(2000);
    disk.faults = { syncFails: 1 };
    try {
      yield { bytes: new Uint8Array(10), complete: at(24) };
    } finally {
      disk.faults = {};
    }
  }
  await sim.complete(world.disk.makeFolder(segment.path));
  await expect(sim.complete(segment.append(pieces(), () => {}))).rejects.toMatchObject({ code: "EIO" });
  const saved = await sim.complete(Segment.load(world, "/relay", segment.name, "mysql"));
  expect([segment.end, saved.end]).toEqual([at(14), at(14)]);
});
