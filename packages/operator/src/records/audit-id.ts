/** An audit ID is a time in base 51, optionally followed by `_` and a label. */
const digits = "0123456789bcdfghjkmnpqrstvwxyzBCDFGHJKLMNPQRSTVWXYZ";
const base = BigInt(digits.length);

export function auditIdOf(timeNs: bigint): string {
  return (timeNs < base ? "" : auditIdOf(timeNs / base)) + digits.charAt(Number(timeNs % base));
}

/** Null if the text is not an audit ID. */
export function timeMsOfAuditId(id: string): number | null {
  const time = new RegExp(`^([${digits}]{1,12})(_[^/]*)?$`).exec(id)?.[1];
  if (time === undefined) return null;
  const value = time.split("").reduce((sum, digit) => sum * base + BigInt(digits.indexOf(digit)), 0n);
  // Early TiUP releases counted seconds.
  return Number(value >> 32n === 0n ? value * 1000n : value / 1_000_000n);
}
