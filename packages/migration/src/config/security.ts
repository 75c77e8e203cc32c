/** TLS material in configuration files: contents travel as base64, so that only the user's machine needs the files. */
import { Secret } from "@skein/base";
import type { MysqlTls } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import type { SecurityShape } from "./rule-keys.ts";
import { hidden } from "./secrets.ts";

export type FileReader = (path: string) => Uint8Array;

/** Null when nothing is set. `readFile` is needed only for paths. */
export function tlsOf(security: SecurityShape | undefined, readFile?: FileReader): MysqlTls | null {
  if (security === undefined) return null;
  const part = (name: "ca" | "cert" | "key"): Uint8Array | undefined => {
    const base64 = security[`ssl-${name}-base64`];
    if (base64 === hidden) throw dmErrors.configYaml([`ssl-${name}-base64 is masked and must be filled in`]);
    if (base64 !== "") return Buffer.from(base64, "base64");
    const bytes = bytesOf(security[`ssl-${name}-bytes`]);
    if (bytes !== undefined) return bytes;
    const path = security[`ssl-${name}`];
    if (path === "") return undefined;
    if (readFile === undefined) throw dmErrors.configYaml([`\`ssl-${name}\` names a file, ${path}: only its content can be used here`]);
    return readFile(path);
  };
  const [ca, cert, key] = [part("ca"), part("cert"), part("key")];
  const commonNames = security["cert-allowed-cn"];
  // Any public authority would sign a certificate that only has to have some name.
  if (commonNames.length > 0 && ca === undefined) throw dmErrors.configYaml(["cert-allowed-cn needs ssl-ca"]);
  if (ca === undefined && cert === undefined && key === undefined) return null;
  return {
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key: new Secret(Buffer.from(key).toString("utf8")) }),
    ...(commonNames.length === 0 ? {} : { commonNames }),
  };
}

function bytesOf(value: unknown): Uint8Array | undefined {
  if (value === undefined) return undefined;
  if (value instanceof Uint8Array) return value;
  if (typeof value === "string") return Buffer.from(value, "latin1");
  if (Array.isArray(value) && value.length > 0) return Uint8Array.from(value as number[]);
  return undefined;
}

/** The form in which TLS material is stored. */
export function securityOf(tls: MysqlTls | null): Record<string, string | readonly string[]> | null {
  if (tls === null) return null;
  const base64 = (data: string | Uint8Array) => Buffer.from(typeof data === "string" ? Buffer.from(data) : data).toString("base64");
  return {
    ...(tls.ca === undefined ? {} : { "ssl-ca-base64": base64(tls.ca) }),
    ...(tls.cert === undefined ? {} : { "ssl-cert-base64": base64(tls.cert) }),
    ...(tls.key === undefined ? {} : { "ssl-key-base64": base64(tls.key.reveal()) }),
    ...(tls.commonNames === undefined ? {} : { "cert-allowed-cn": tls.commonNames }),
  };
}
