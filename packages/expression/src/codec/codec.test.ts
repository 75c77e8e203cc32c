import { expect, test } from "vitest";
import { bigintType, decimalType, doubleType, type SqlType, stringType, unsignedType } from "../values/sql-type.ts";
import type { Value } from "../values/value.ts";
import { keyPartEncoder } from "./key-parts.ts";
import { indexSpace, intHandle, intOfHandle, prefixEnd, recordSpace, spaceOfKey, tableIdOfKey } from "./keys.ts";
import { decodeValues, encodeIndexValue, encodeRow, encodeValues, handleColumnId, handleOfEntry, rowDecoder } from "./row.ts";

const hex = (bytes: string) => Buffer.from(bytes, "latin1").toString("hex");
const integers = [-(2n ** 63n), Number.MIN_SAFE_INTEGER, -(2 ** 32) - 1, -1, 0, 255, 2 ** 31, 2 ** 32, 2n ** 53n, 2n ** 63n - 1n];

test("the stored bytes do not change", () => {
  expect(hex(recordSpace(45) + intHandle(1))).toBe("74800000000000002d5f728000000000000001");
  expect(hex(indexSpace(45, 2) + keyPartEncoder(bigintType)(-1))).toBe("74800000000000002d5f698000000000000002037fffffffffffffff");
  expect(hex(encodeRow([1, 2, 3, 4], [258, null, "ab", -1]))).toBe("8102110201030004156162050a01");
});

test("a key names its table and its space", () => {
  for (const space of [recordSpace(255), indexSpace(255, 255)]) {
    expect([spaceOfKey(`${space}x`), tableIdOfKey(space)]).toEqual([space, 255]);
    expect(`${space}\xff\xff` < prefixEnd(space)).toBe(true);
  }
  expect(integers.map((value) => intOfHandle(intHandle(value)))).toEqual(integers);
});

test.each<[SqlType, Value[]]>([
  [bigintType, integers],
  [unsignedType, [0, 1, 2n ** 63n, 2n ** 64n - 1n]],
  [doubleType, [-1e300, -0.5, 0, 1e-300, 7]],
  [decimalType(40, 2), [-(10n ** 30n), -100, -99, 0, 5, 10n ** 30n]],
  [stringType(9, "binary"), ["", "\0", "\0\0", "a", "a\0", "a\xff", "b"]],
  [stringType(), ["", "a", "Ab", "B"]],
])("key parts keep their order whatever follows them (%#)", (type, values) => {
  for (const isDescending of [false, true]) {
    const parts = [null, ...values].map(keyPartEncoder(type, { isDescending }));
    const keys = (isDescending ? parts.reverse() : parts).flatMap((part) => [part, `${part}\xff\xff\xff`]);
    expect([...new Set(keys)].sort()).toEqual(keys);
  }
});

test("every kind of value survives", () => {
  const values = [...integers, null, -0, 0.1, 1e300, 10n ** 64n, "", "\0\xff", "x".repeat(16), "\xe9".repeat(70_000)];
  const ids = values.map((_, at) => at * 20);
  expect(rowDecoder(ids.map((id) => ({ id })))("", encodeRow(ids, values))).toEqual(values);
  expect(decodeValues(encodeValues(values))).toEqual(values);
});

test("a decoder picks columns, fills in missing ones and finds the handle", () => {
  const decode = rowDecoder([{ id: 3 }, { id: 2, missing: 7 }, { id: 9, missing: 7 }, { id: handleColumnId }, { id: 3 }]);
  const entry = encodeIndexValue("handle", [2, 3], [null, "c"]);
  expect(decode(`${recordSpace(1)}handle`, encodeRow([1, 2, 3], ["a", null, "c"]))).toEqual(["c", null, 7, "handle", "c"]);
  expect(decode(indexSpace(1, 1), entry)).toEqual(["c", null, 7, "handle", "c"]);
  expect(handleOfEntry(entry)).toBe("handle");
});

test.each(["", "text", "\x81\x02", encodeRow([1], ["abc"]).slice(0, -1)])("a malformed row is reported with its key (%#)", (value) => {
  expect(() => rowDecoder([{ id: 1 }])("k", value)).toThrow("key 6b is not a valid row");
});
