/** Sizes as configuration files write them: `8GiB`, `8gb`, `64 MB`, or bytes alone. Units are powers of 1024. */

const units = "KMGTPE";

/** Bytes, or null if the text is not a size. */
export function parseSize(text: string): number | null {
  const match = /^\s*(\d+(?:\.\d+)?)\s*(?:([KMGTPE])i?B?|B(?:ytes?)?)?\s*$/i.exec(text);
  if (match === null) return null;
  const power = match[2] === undefined ? 0 : units.indexOf(match[2].toUpperCase()) + 1;
  return Math.round(Number(match[1]) * 1024 ** power);
}

/** `8GiB`, in the greatest unit that leaves a whole number. */
export function formatSize(bytes: number): string {
  let power = 0;
  let count = bytes;
  while (count > 0 && count % 1024 === 0 && power < units.length) [count, power] = [count / 1024, power + 1];
  return power === 0 ? `${bytes}B` : `${count}${units.charAt(power - 1)}iB`;
}
