/** A server in a file: `from` of a source, `target-database` of a task. */
import { type DatabaseShape, databaseKeys, type SecurityShape } from "./rule-keys.ts";
import { type FileReader, securityOf, tlsOf } from "./security.ts";
import type { SourceEndpoint } from "./source-config.ts";

/** `readFile` reads TLS paths: only who stands beside the user's files has it. */
export function endpointFromShape(shape: DatabaseShape, where: string, readFile?: FileReader): SourceEndpoint {
  const { security, ...endpoint } = databaseKeys.read(shape, where);
  return { ...endpoint, tls: tlsOf(security, readFile) };
}

export interface PrintOptions {
  /** Stars in place of the password. */
  readonly mask?: boolean;
  readonly encrypt?: (text: string) => string;
}

export function endpointToShape({ tls, ...endpoint }: SourceEndpoint, { mask = false, encrypt }: PrintOptions = {}): DatabaseShape {
  // Only contents are printed, not the keys that stand for them; null says that there is no TLS.
  const shape = databaseKeys.write({ ...endpoint, security: securityOf(tls) as unknown as SecurityShape });
  const password = endpoint.password.reveal();
  return { ...shape, password: mask ? "******" : (encrypt?.(password) ?? password) };
}
