import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { watchRoom } from "./disk-room.ts";
import { giveUpSpareRoom, lookAfterSpareRoom, missingSpareRoom } from "./spare-room.ts";

test("a store reserves space, releases it on a full disk, and reserves it again", async () => {
  const simulation = new Simulation({ seed: 1 });
  const world = simulation.world("store");
  const { disk } = simulation.node("store");
  disk.faults = { capacityBytes: 80_000 };
  const held = async () => (await disk.stat("/SPARE"))?.sizeBytes ?? 0;
  await using other = await disk.open("/other", { create: true });
  const look = async (otherBytes: number, hasRoom: boolean) => {
    await other.truncate(0);
    await other.write(0, new Uint8Array(otherBytes));
    await lookAfterSpareRoom(world, "/", hasRoom, 4_000);
    return held();
  };
  // An eighth of the disk, unless writes would have too little then.
  expect([await look(67_000, true), await look(10_000, true)]).toEqual([0, 10_000]);
  // It is kept to the last.
  expect(await look(67_000, false)).toBe(10_000);
  expect(await look(69_000, false)).toBe(0);
  expect(await look(50_000, true)).toBe(10_000);
  await giveUpSpareRoom(world, "/");
  expect(await held()).toBe(10_000);
  await other.write(50_000, new Uint8Array(20_000));
  await giveUpSpareRoom(world, "/");
  expect([await held(), (await disk.freeSpace()).availableBytes]).toEqual([0, 10_000]);
});

test("on a small disk, the released reserve is not available for writes", async () => {
  const simulation = new Simulation({ seed: 2 });
  const world = simulation.world("store");
  const { disk } = simulation.node("store");
  disk.faults = { capacityBytes: 80_000 };
  await using other = await disk.open("/other", { create: true });
  const told: boolean[] = [];
  const ending = new AbortController();
  const options = {
    path: "/",
    reserveBytes: 1_000_000,
    owedBytes: () => missingSpareRoom(world, "/"),
    onLook: (hasRoom: boolean, reserved: number) => lookAfterSpareRoom(world, "/", hasRoom, reserved),
    onChange: (hasRoom: boolean) => void told.push(hasRoom),
  };
  const watch = () => watchRoom(world, options, ending.signal).catch(() => {}); // ends with the signal
  void watch();
  await simulation.pass(2_000);
  expect((await disk.stat("/SPARE"))?.sizeBytes).toBe(10_000);
  await other.write(0, new Uint8Array(68_000));
  await simulation.pass(30_000);
  expect([told, await disk.stat("/SPARE")]).toEqual([[false], null]);
  // The same after a restart.
  void watch();
  await simulation.pass(30_000);
  expect([told, await disk.stat("/SPARE")]).toEqual([[false, false], null]);
  await other.truncate(60_000);
  await simulation.pass(2_000);
  expect([told, (await disk.stat("/SPARE"))?.sizeBytes]).toEqual([[false, false, true, true], 10_000]);
  ending.abort();
});
