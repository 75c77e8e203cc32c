import type { ByteString } from "@skein/mysql";
import { valueErrors } from "../errors.ts";
import { complain, type EvalContext } from "../values/eval-context.ts";
import { resultBytesMax } from "../values/value.ts";

/** Functions that can make a string grow ask this before they build it, and return NULL if it does not fit. */
export function fitsResult(bytes: number, context: EvalContext): boolean {
  if (bytes > resultBytesMax) complain(context, valueErrors.resultTooLarge(resultBytesMax));
  return bytes <= resultBytesMax;
}

/** For results that are at most a few times as large as the input. */
export const limited = (text: ByteString, context: EvalContext): ByteString | null => (fitsResult(text.length, context) ? text : null);

export function joined(parts: readonly ByteString[], separator: ByteString, context: EvalContext): ByteString | null {
  const bytes = parts.reduce((sum, part) => sum + part.length + separator.length, -separator.length);
  return fitsResult(bytes, context) ? parts.join(separator) : null;
}
