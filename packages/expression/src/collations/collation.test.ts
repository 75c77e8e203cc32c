import { hexDigest, seededRandom } from "@skein/base";
import { expect, test } from "vitest";
import { encodeUtf8 } from "../values/value.ts";
import { collations } from "./collation.ts";
import * as measured from "./measured-tables.ts";
import { compareNatively } from "./text-order.ts";

const characters = ["a", "A", "b", "s", " ", " ", "\t", "\0", "_", "ä", "ß", "\u0301", "\u00a0", "中", "😀"].map(encodeUtf8);

test.each(collations)("$name: comparisons, keys and key prefixes agree", ({ compare, key, keyPrefix, padSpace }) => {
  const random = seededRandom(1);
  const text = () => Array.from({ length: random.below(4) }, () => random.pick(characters)).join("");
  for (let round = 0; round < 500; round++) {
    const start = text();
    const [a, b] = [start + text(), start + text()];
    expect(
      [compareNatively(key(a), key(b)), key(a).startsWith(key(b)), key(a).startsWith(keyPrefix(start))],
      JSON.stringify([a, b]),
    ).toEqual([compare(a, b), compare(a, b) === 0, true]);
  }
  expect(compare("a", "a ") === 0).toBe(padSpace);
});

test("the weights and the key format, on which stored indexes depend, have not changed", () => {
  const keys = collations.map(({ key }) => key(characters.join("").repeat(300)));
  expect(hexDigest("sha1", Buffer.from([...Object.values(measured).sort(), ...keys].join()))).toMatchInlineSnapshot(
    `"ac0878b72628e98d739cfc07359fc0ecdd0e2a49"`,
  );
});
