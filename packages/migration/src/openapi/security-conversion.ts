/** TLS material: the OpenAPI has texts, files have base64. Secrets are shown as stars, and stars that come back mean "as it is". */
import { checkShape } from "@skein/base";
import { type DatabaseShape, type SecurityShape, securityKeys } from "../config/rule-keys.ts";
import { hidden, maskSecrets } from "../config/secrets.ts";

export interface ApiSecurity {
  readonly ssl_ca_content: string;
  readonly ssl_cert_content: string;
  readonly ssl_key_content: string;
  readonly cert_allowed_cn?: readonly string[];
}

export function shownSecurity(security: Partial<SecurityShape> | null | undefined): ApiSecurity | null {
  if (security === undefined || security === null) return null;
  const content = (base64: string | undefined) => Buffer.from(base64 ?? "", "base64").toString("utf8");
  const commonNames = security["cert-allowed-cn"] ?? [];
  return {
    ssl_ca_content: content(security["ssl-ca-base64"]),
    ssl_cert_content: content(security["ssl-cert-base64"]),
    ssl_key_content: content(security["ssl-key-base64"]),
    ...(commonNames.length === 0 ? {} : { cert_allowed_cn: commonNames }),
  };
}

/** The server with the TLS of the OpenAPI. */
export function withSecurity(server: DatabaseShape, given: ApiSecurity | null | undefined): DatabaseShape {
  if (given === undefined || given === null) return { ...server, security: undefined };
  const base64 = (content: string) => Buffer.from(content, "utf8").toString("base64");
  const contents = {
    "ssl-ca-base64": base64(given.ssl_ca_content),
    "ssl-cert-base64": base64(given.ssl_cert_content),
    "ssl-key-base64": base64(given.ssl_key_content),
    "cert-allowed-cn": given.cert_allowed_cn ?? [],
  };
  return { ...server, security: checkShape(securityKeys.schema, contents, "security") };
}

interface WithSecrets {
  readonly password?: string | null;
  readonly security?: ApiSecurity | null;
}

/** A source, or a task's target, as shown to clients. */
export function withoutSecrets<T extends WithSecrets>(server: T): T {
  return maskSecrets({ ...server, password: hidden, security: server.security ?? null });
}

/** Restores the hidden secrets in a client's update. Omitting `security` keeps it; null removes it. */
export function withKeptSecrets<T extends WithSecrets>(given: T, present: WithSecrets): T {
  const { password, security = present.security } = given;
  const key = security?.ssl_key_content === hidden ? present.security?.ssl_key_content : security?.ssl_key_content;
  return {
    ...given,
    password: password === undefined || password === null || password === hidden ? present.password : password,
    security: security && { ...security, ssl_key_content: key ?? "" },
  };
}
