/** Whatever shows a configuration to a user passes it through here. */
import { isSecretKey } from "@skein/base";

export const hidden = "******";

const urlSecret = /([?&](?:secret[-_]access[-_]key|session[-_]token)=)[^&]+/gi;

/** Plain data without its passwords, private keys and the secrets in the URLs of object stores. An empty password looks like any other. */
export function maskSecrets<T>(data: T): T {
  return masked(data, "") as T;
}

function masked(value: unknown, key: string): unknown {
  if (value === null || value === undefined) return value;
  if (isSecretKey(key) || key === "ssl_key_content") return value === "" && key !== "password" ? value : hidden;
  if (typeof value === "string") return value.replaceAll(urlSecret, `$1${hidden}`);
  if (Array.isArray(value)) return value.map((item) => masked(item, ""));
  if (typeof value !== "object") return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, masked(item, name)]));
}
