/** A server in a file: `from` of a source, `target-database` of a task. */
import { type DatabaseShape, databaseKeys, type SecurityShape } from "./rule-keys.ts";
import { type FileReader, securityOf, tlsOf } from "./security.ts";
import type { SourceEndpoint } from "./source-config.ts";

/** `readFile` loads TLS files. Only a process on the user's machine provides it. */
export function endpointFromShape(shape: DatabaseShape, where: string, readFile?: FileReader): SourceEndpoint {
  const { security, ...endpoint } = databaseKeys.read(shape, where);
  return { ...endpoint, tls: tlsOf(security, readFile) };
}

export interface PrintOptions {
  /** Stars in place of secrets. */
  readonly mask?: boolean;
  readonly encrypt?: (text: string) => string;
}

export function endpointToShape({ tls, ...endpoint }: SourceEndpoint, { encrypt }: PrintOptions = {}): DatabaseShape {
  // Prints the contents only, not their alternative keys. Null means no TLS.
  const shape = databaseKeys.write({ ...endpoint, security: securityOf(tls) as unknown as SecurityShape });
  const password = endpoint.password.reveal();
  return { ...shape, password: encrypt?.(password) ?? password };
}
