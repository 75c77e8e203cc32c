/**
 * The memcomparable encoding of table and transaction keys: groups of eight bytes, each followed by 0xFF minus the number of padding zeros.
 * A padded group ends the key.
 */

/** Null when the key begins with bytes in that form; otherwise why not. */
export function comparableBytesProblem(key: Uint8Array): string | null {
  for (let at = 0; ; at += 9) {
    if (key.length < at + 9) return "insufficient bytes to decode value";
    const marker = key[at + 8] as number;
    const fill = 0xff - marker;
    if (fill > 8) return `invalid marker byte, group bytes ${JSON.stringify([...key.subarray(at, at + 9)])}`;
    for (let i = at + 8 - fill; i < at + 8; i++)
      if (key[i] !== 0) return `invalid padding byte, group bytes ${JSON.stringify([...key.subarray(at, at + 9)])}`;
    if (fill > 0) return null;
  }
}
