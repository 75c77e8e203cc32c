import type { ConstantExpression } from "@skein/expression";
import { sessionErrors } from "../errors.ts";

const countMax = 10_000;
const bytesMax = 128 * 1024 * 1024;

/** A session's `@variables`, within limits that apply however they are assigned. */
export class UserVariables extends Map<string, ConstantExpression> {
  #bytes = 0;

  override set(name: string, given: ConstantExpression): this {
    const before = this.get(name);
    if (before === undefined && this.size >= countMax) throw sessionErrors.limitReached("user variables", countMax);
    const bytes = this.#bytes + bytesOf(given) + (before === undefined ? name.length : -bytesOf(before));
    if (bytes > bytesMax) throw sessionErrors.limitReached("bytes in user variables", bytesMax);
    this.#bytes = bytes;
    return super.set(name, given);
  }

  override clear(): void {
    this.#bytes = 0;
    super.clear();
  }
}

const bytesOf = ({ value }: ConstantExpression) => (typeof value === "string" ? value.length : 0);
