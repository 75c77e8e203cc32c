/** JavaScript callers have no type checker, and a string would silently be stored as an empty value or as zeros. */
export function requireBytes(...values: readonly unknown[]): void {
  for (const value of values) {
    // Not instanceof, which fails for arrays from another realm, as under Jest.
    if (ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array") continue;
    const type = value === null ? "null" : typeof value;
    throw new TypeError(`keys and values must be Uint8Array or Buffer, not ${type}; encode text with Buffer.from(text)`);
  }
}
