/** A timestamp is Unix milliseconds followed by a counter. */
const counterBits = 18n;

export const timeOf = (timestamp: bigint): number => Number(timestamp >> counterBits);
export const timestampAt = (timeMs: number): bigint => BigInt(Math.max(Math.floor(timeMs), 0)) << counterBits;
