import { compareBytes, seededRandom } from "@skein/base";
import { decodeKey, encodeKey, userKeyFrom } from "@skein/kvproto/keys";
import { expect, test } from "vitest";
import { behind, isEncodedKey } from "./keys.ts";

test("computing a key's successor does not modify it, even if it is an engine's Buffer", () => {
  const key = Buffer.from(encodeKey(Buffer.from("k")));
  expect(Buffer.compare(behind(key), key)).toBe(1);
  expect(key).toEqual(Buffer.from(encodeKey(Buffer.from("k"))));
});

test("any boundary divides the user keys at the one that userKeyFrom names", () => {
  const random = seededRandom(1);
  const alphabet = [0, 0, 0, 1, 0xf6, 0xf7, 0xf8, 0xfe, 0xff];
  const draw = (lengthMax: number) => Uint8Array.from({ length: random.below(lengthMax) }, () => alphabet[random.below(9)] as number);
  for (let round = 0; round < 5_000; round++) {
    const near = draw(20);
    const boundary = Uint8Array.of(...encodeKey(near).subarray(0, random.below(30)), ...draw(4));
    const first = userKeyFrom(boundary);
    for (const key of [near, first, first.subarray(0, -1), Uint8Array.of(...near, 0), near.subarray(0, random.below(20))])
      if (compareBytes(encodeKey(key), boundary) >= 0 !== compareBytes(key, first) >= 0)
        expect.fail(`${key.toHex()} is on the wrong side of ${boundary.toHex()}`);
    expect(isEncodedKey(boundary)).toBe(decodeKey(boundary) !== null);
  }
});
