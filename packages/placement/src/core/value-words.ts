/** Upstream PD's messages for invalid values: scripts look for these words. */

/** The type of a JSON value: `array`, `bool`, `null`, `number`, `object` or `string`. */
export function jsonKind(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  if (typeof value === "boolean") return "bool";
  return typeof value === "bigint" ? "number" : typeof value;
}

/** The message for text that is not an unsigned integer. */
export function notUint(text: string): string {
  return `strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`;
}

/** A number in a JSON body, null when it is absent or something else. */
export function numberOf(value: unknown): number | null {
  if (typeof value === "bigint") return Number(value);
  return typeof value === "number" && Number.isFinite(value) ? value : null;
}
