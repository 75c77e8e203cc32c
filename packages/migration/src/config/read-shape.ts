/** Text of a user's file → the shape that a table of keys gives it. */
import { ConfigError, readYaml, type Static, type TSchema } from "@skein/base";
import { dmErrors } from "../errors.ts";

/** Throws 20003, listing every problem. `what` names the input. */
export function readShape<T extends TSchema>(schema: T, yaml: string, file: string, what: string): Static<T> {
  try {
    return readYaml(schema, yaml, file);
  } catch (error) {
    if (error instanceof ConfigError) throw dmErrors.configYaml([what], new Error(`yaml: ${error.message}`));
    throw error;
  }
}
