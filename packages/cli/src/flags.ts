/** Flag parsing by `node:util`, with types and short error messages. */
import { type ParseArgsOptionsConfig, parseArgs } from "node:util";
import { UsageError } from "./command.ts";

export function parseFlags<const Options extends ParseArgsOptionsConfig>(args: readonly string[], options: Options) {
  try {
    return parseArgs({ args: [...args], options, allowPositionals: true, strict: true });
  } catch (error) {
    // what Node says beyond the first sentence is advice that does not help here
    throw new UsageError((error instanceof Error ? error.message : String(error)).split(". ", 1)[0] ?? "");
  }
}

/** A whole number in a range, or a usage error that names the flag. */
export function numberFlag(
  name: string,
  text: string | undefined,
  options: { readonly byDefault: number; readonly min: number; readonly max: number; readonly takesFractions?: boolean },
): number {
  if (text === undefined) return options.byDefault;
  const value = Number(text.replaceAll("_", ""));
  const isKind = options.takesFractions === true ? Number.isFinite(value) : Number.isInteger(value);
  if (text.trim() === "" || !isKind || value < options.min || value > options.max) {
    const kind = options.takesFractions === true ? "number" : "whole number";
    throw new UsageError(`--${name} must be a ${kind} from ${options.min} to ${options.max}, not ${text}`);
  }
  return value;
}
