/** Finds error codes in what a user typed or pasted. */

export interface FoundCode {
  readonly code: number;
  /** The shared-disk cluster's codes reach MySQL clients without their minus sign, so a positive number may stand for one. */
  readonly mayLackSign: boolean;
}

/** `[code=38026:…`, `"ErrCode": 38026`, `[code:-104]`, `ERROR 1064 (42000)`, `errno: 1213` and `[-11009]:…` */
const labelled = /(?:code|errno|error)["']?[\s:=#]*(-?\d+)\b(?![.:-]\d)|\[(-\d+)\]/gi;
/** A message has other numbers too, such as ports and sizes. Only negative ones count without a label, and only if none has one. */
const negative = /(?<![\w.-])(-\d+)\b(?![.-]\d)/g;

/** In the order in which they appear, each once. */
export function findCodes(text: string): FoundCode[] {
  const isList = /^\s*(-?\d+([\s,]+|$))+$/.test(text);
  const matches = isList ? [...text.matchAll(/(-?\d+)/g)] : [...text.matchAll(labelled)];
  const found = (matches.length > 0 ? matches : [...text.matchAll(negative)]).map(([whole, first, second]) => {
    const code = Number(first ?? second);
    return [code, { code, mayLackSign: code > 0 && !whole.startsWith("code=") }] as const;
  });
  return [...new Map(found).values()];
}
