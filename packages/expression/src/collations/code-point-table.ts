/** Maps a code point to its weights, its other case or its byte. */
export type CodePointTable = (codePoint: number) => readonly number[];

interface Run {
  readonly start: number;
  readonly first: readonly number[];
  readonly isRising: boolean;
}

const cachedPointsMax = 0x10000;

/**
 * Decodes a measured table on first use. It lists runs of consecutive code points, with all numbers in base 36.
 * A run gives the values of its first code point as differences from the previous run, then `=count` if the
 * values stay the same or `+count` if the last value rises by one with each code point. The last run never ends.
 */
export function codePointTable(encoded: string): CodePointTable {
  let runs: readonly Run[] | undefined;
  const cache: (readonly number[] | undefined)[][] = [];
  return (codePoint) => {
    runs ??= decodeRuns(encoded);
    if (codePoint >= cachedPointsMax) return lookUp(runs, codePoint);
    const page = (cache[codePoint >> 8] ??= []);
    return (page[codePoint & 0xff] ??= lookUp(runs, codePoint));
  };
}

function decodeRuns(encoded: string): Run[] {
  const runs: Run[] = [];
  let start = 0;
  for (const text of encoded.trim().split(/\s/)) {
    const [changes = "", count = "1"] = text.split(/[=+]/);
    const previous = runs.at(-1)?.first ?? [];
    const first = changes === "" ? [] : changes.split(",").map((change, at) => Number.parseInt(change, 36) + (previous[at] ?? 0));
    runs.push({ start, first, isRising: first.length > 0 && text.includes("+") });
    start += Number.parseInt(count, 36);
  }
  return runs;
}

function lookUp(runs: readonly Run[], codePoint: number): readonly number[] {
  let low = 0;
  for (let high = runs.length; high - low > 1;) {
    const middle = (low + high) >> 1;
    if ((runs[middle] as Run).start <= codePoint) low = middle;
    else high = middle;
  }
  const { start, first, isRising } = runs[low] as Run;
  return isRising ? [...first.slice(0, -1), (first.at(-1) as number) + codePoint - start] : first;
}
