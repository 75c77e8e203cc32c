/** Keys as bytes: compared, printed in the hex that operators and URLs show. */
import { compareBytes } from "@skein/base";

export { hexOfKey } from "@skein/base";

export function isSameKey(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

/** Null when it is not hex. */
export function keyOfHex(text: string): Uint8Array | null {
  if (text.length % 2 !== 0 || !/^[0-9a-fA-F]*$/.test(text)) return null;
  const key = new Uint8Array(text.length / 2);
  for (let i = 0; i < key.length; i++) key[i] = Number.parseInt(text.slice(2 * i, 2 * i + 2), 16);
  return key;
}

/** `%41` → the byte 0x41; a percent sign without two hex digits stands for itself. In a query "+" is a blank. */
export function percentBytes(text: string, isQuery: boolean): Uint8Array {
  const source = new TextEncoder().encode(isQuery ? text.replaceAll("+", " ") : text);
  const bytes: number[] = [];
  for (let at = 0; at < source.length; at++) {
    const hex = String.fromCharCode(source[at + 1] ?? 0, source[at + 2] ?? 0);
    if (source[at] === 0x25 && /^[0-9a-fA-F]{2}$/.test(hex)) {
      bytes.push(Number.parseInt(hex, 16));
      at += 2;
    } else bytes.push(source[at] as number);
  }
  return Uint8Array.from(bytes);
}

/** The inverse of `percentBytes`. */
export function percentText(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) {
    const letter = String.fromCharCode(byte);
    text += /[A-Za-z0-9_.~-]/.test(letter) ? letter : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return text;
}
