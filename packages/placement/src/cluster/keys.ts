/**
 * The cluster model stores keys as strings with one character per byte. They take a quarter of the memory of a `Uint8Array`, sort like
 * bytes, and can be shared by neighbouring regions.
 */
export type KeyText = string;

export function keyBytes(text: KeyText): Uint8Array {
  const bytes = new Uint8Array(text.length);
  if (text.length > 64) Buffer.prototype.latin1Write.call(bytes, text, 0, text.length);
  else for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Whether the text is that of the key, without making another. */
export function isKey(text: KeyText, key: Uint8Array): boolean {
  return isKeyAt(text, key, 0, key.length);
}

export function isKeyAt(text: KeyText, bytes: Uint8Array, start: number, end: number): boolean {
  const { length } = text;
  if (end - start !== length) return false;
  // Compare backwards, since keys tend to share a prefix.
  for (let i = length - 1; i >= 0; i--) if (text.charCodeAt(i) !== bytes[start + i]) return false;
  return true;
}
