/** Whether a parsed value is a JSON object, YAML mapping or TOML table. Dates are scalars in these formats. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Date);
}
