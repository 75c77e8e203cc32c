/**
 * A fixture for the lint rule on `slice`. `bytes-slices.test.ts` fails if one of these suppressions is unused, which means that the rule no
 * longer fires, or if anything else is reported.
 */
import { copyBytes } from "@skein/base";

export function refused(plain: Uint8Array, buffer: Buffer): unknown[] {
  return [
    // oxlint-disable-next-line typescript/no-deprecated
    plain.slice(),
    // oxlint-disable-next-line typescript/no-deprecated
    buffer.slice(1, 2),
  ];
}

export function allowed(text: string, list: readonly number[], bytes: Uint8Array): unknown[] {
  return [text.slice(1), list.slice(), copyBytes(bytes, 1, 2), bytes.subarray(1, 2)];
}
