import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { MemoryPlatter } from "../../engine/memory-engine.ts";
import { AddressBook } from "./address-book.ts";

/** A book on one data folder; each call of `open` is another life of the store. */
function place() {
  const simulation = new Simulation({ seed: 1 });
  const platter = new MemoryPlatter();
  const addresses = new Map<number, string>([[2, "two:1"]]);
  const driver = { isDown: false, asked: 0 };
  const moved: number[] = [];
  const ask = async (storeId: number) => {
    driver.asked++;
    if (!driver.isDown) return addresses.get(storeId) ?? null;
    await simulation.world("placement driver").clock.sleep(15_000);
    throw new Error("no placement driver answers");
  };
  const open = () => {
    platter.crash(simulation.random);
    return new AddressBook(simulation.world("store"), { engine: platter.open(), ask, moved: (storeId) => void moved.push(storeId) });
  };
  return { simulation, addresses, driver, moved, open };
}

test("the last known address of a store is used while no placement driver answers, also after a restart", async () => {
  const { simulation, driver, open, moved } = place();
  const book = open();
  expect(await simulation.complete(book.resolve(2))).toBe("two:1");
  expect(await simulation.complete(book.resolve(3))).toBe(null);
  driver.isDown = true;
  expect(await simulation.complete(book.resolve(2))).toBe("two:1");
  const next = open();
  expect(await simulation.complete(next.resolve(2))).toBe("two:1");
  await expect(simulation.complete(next.resolve(3))).rejects.toThrow("no placement driver");
  driver.isDown = false;
  await simulation.pass(30_000);
  expect(moved).toEqual([]);
});

test("a store's move is reported once the placement driver responds", async () => {
  const { simulation, addresses, driver, open, moved } = place();
  const book = open();
  await simulation.complete(book.resolve(2));
  driver.isDown = true;
  addresses.set(2, "elsewhere:1");
  expect(await simulation.complete(book.resolve(2))).toBe("two:1");
  expect(await simulation.complete(book.resolve(2))).toBe("two:1");
  const { asked } = driver;
  await simulation.pass(60_000);
  // One question at a time, however often the address is wanted.
  expect(driver.asked - asked).toBeLessThan(5);
  driver.isDown = false;
  await simulation.pass(30_000);
  expect(moved).toEqual([2]);
  expect(await simulation.complete(book.resolve(2))).toBe("elsewhere:1");
  addresses.delete(2);
  expect(await simulation.complete(book.resolve(2))).toBe(null);
});
