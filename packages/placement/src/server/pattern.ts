/** Regular expressions in requests. RE2 has Go's syntax and runs in linear time, so a careless pattern cannot stall the server. */
import { RE2JS, RE2JSException } from "re2js";
import { refusal } from "./http-routes.ts";

const lengthMax = 1024;

/** Returns a test for whether the pattern occurs anywhere in a text. Throws `HttpRefusal`. */
export function compilePattern(pattern: string, { ignoreCase = false } = {}): (text: string) => boolean {
  if (pattern.length > lengthMax) throw refusal(500, `the pattern has ${pattern.length} characters, the limit is ${lengthMax}`);
  try {
    const compiled = RE2JS.compile(pattern, ignoreCase ? RE2JS.CASE_INSENSITIVE : 0);
    return (text) => compiled.test(text);
  } catch (error) {
    throw error instanceof RE2JSException ? refusal(500, error.message) : error;
  }
}
