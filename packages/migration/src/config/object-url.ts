/** `s3://bucket/prefix?endpoint=…` as a folder of dump files. */
import { dmErrors } from "../errors.ts";
import { hidden } from "./secrets.ts";

const optionNames = [
  "endpoint",
  "region",
  "access-key",
  "secret-access-key",
  "session-token",
  "force-path-style",
  "storage-class",
  "sse",
  "sse-kms-key-id",
  "acl",
  "provider",
] as const;

export interface ObjectUrl {
  readonly bucket: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
  readonly options: Readonly<Partial<Record<(typeof optionNames)[number], string>>>;
}

export const isUrl = (dir: string): boolean => /^[a-z][a-z0-9+.-]*:\/\//i.test(dir);

/** Errors never quote the URL, which may hold a secret. */
export function parseObjectUrl(dir: string): ObjectUrl {
  const [, bucket, path = "", query = ""] = /^s3:\/\/([\w.-]+)(?:\/([^?]*))?(?:\?(.*))?$/i.exec(dir) ?? [];
  if (bucket === undefined) throw dmErrors.objectUrl(["it must start with s3:// and a bucket"]);
  const options: Partial<Record<(typeof optionNames)[number], string>> = {};
  // Secret keys often contain a plus sign, which must not become a space.
  for (const [given, value] of new URLSearchParams(query.replaceAll("+", "%2B"))) {
    const name = optionNames.find((each) => each === given.toLowerCase().replaceAll("_", "-"));
    if (name === undefined) throw dmErrors.objectUrl([`its options can be ${optionNames.join(", ")}`]);
    if (value === hidden) throw dmErrors.objectUrl([`${name} is masked and must be filled in`]);
    options[name] = value;
  }
  if ((options["access-key"] === undefined) !== (options["secret-access-key"] === undefined))
    throw dmErrors.objectUrl(["access-key and secret-access-key must be given together"]);
  if (options.endpoint !== undefined && !(/^https?:\/\//.test(options.endpoint) && URL.canParse(options.endpoint)))
    throw dmErrors.objectUrl(["endpoint must be an http:// or https:// address"]);
  return { bucket, prefix: path === "" || path.endsWith("/") ? path : `${path}/`, options };
}
