import { expect, test } from "vitest";
import { type BufferedWrite, MemoryBuffer } from "./memory-buffer.ts";

const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const texts = (writes: readonly { readonly key: Uint8Array }[]) => writes.map(({ key }) => Buffer.from(key).toString());

test("the last write to a key wins, and only its size counts", () => {
  const buffer = new MemoryBuffer();
  buffer.put(bytes("a"), bytes("12345"), false);
  buffer.put(bytes("a"), bytes("1"), false);
  expect([buffer.size, buffer.sizeBytes]).toEqual([1, 2]);
  buffer.put(bytes("a"), null, false);
  expect([buffer.get(bytes("a"))?.value, buffer.sizeBytes]).toEqual([null, 1]);
});

test("an insert is still an insert after a put", () => {
  const buffer = new MemoryBuffer();
  buffer.put(bytes("a"), bytes("1"), true);
  buffer.put(bytes("a"), bytes("2"), false);
  expect(buffer.get(bytes("a"))?.isInsert).toBe(true);
});

test("an insert is checked against earlier writes, and against the store only if it is the first", () => {
  const told = (...steps: readonly (readonly [string | null, boolean])[]) => {
    const buffer = new MemoryBuffer();
    for (const [value, isInsert] of steps) buffer.put(bytes("a"), value === null ? null : bytes(value), isInsert);
    const { isInsert, isRefused } = buffer.get(bytes("a")) as BufferedWrite;
    return { isInsert, isRefused };
  };
  const [put, remove, insert] = [
    ["1", false],
    [null, false],
    ["2", true],
  ] as const;
  expect(told(insert)).toEqual({ isInsert: true, isRefused: false });
  expect(told(remove, insert)).toEqual({ isInsert: false, isRefused: false });
  expect(told(insert, remove, insert)).toEqual({ isInsert: true, isRefused: false });
  expect(told(put, insert, remove)).toEqual({ isInsert: false, isRefused: true });
  expect(told(insert, insert)).toEqual({ isInsert: true, isRefused: true });
});

test("ranges are in the order of bytes", () => {
  const buffer = new MemoryBuffer();
  for (const key of ["b", "a\u00ff", "a", "c", "a\0"]) buffer.put(bytes(key), bytes(""), false);
  expect(texts(buffer.range(bytes("a"), bytes("c"), false))).toEqual(["a", "a\0", "a\u00ff", "b"]);
  expect(texts(buffer.range(bytes("b"), bytes(""), true))).toEqual(["c", "b"]);
});

test("a write rejected by a limit changes nothing", () => {
  const buffer = new MemoryBuffer({ keysMax: 1, bytesMax: 10, entryBytesMax: 8 });
  expect(buffer.put(bytes("a"), bytes("12345678"), false)).toEqual({ what: "an entry in bytes", size: 9, sizeMax: 8 });
  expect(buffer.put(bytes("a"), bytes("123"), false)).toBeNull();
  expect(buffer.put(bytes("b"), bytes("123"), false)).toEqual({ what: "a transaction in keys", size: 2, sizeMax: 1 });
  expect([buffer.size, buffer.sizeBytes]).toEqual([1, 4]);
});
