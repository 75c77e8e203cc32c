/** The keys of tidb.toml. */
import {
  type ConfigDocument,
  checkKeys,
  enumerations,
  joinPath,
  type KeyTable,
  type ParsedFlags,
  readDocument,
  type Static,
  size,
  type TProperties,
  Type,
  withoutPlaces,
  words,
} from "@skein/base";
import { harmlessKeys, tidbFlags, unsupportedKeys } from "./tidb-keys.ts";

const text = (value = "") => Type.String({ default: value });
const port = (value: number) => Type.Integer({ default: value, minimum: 0, maximum: 65_535 });

const table = <T extends TProperties>(keys: T) => Type.Object(keys, { default: {} });
const count = () => Type.Integer({ default: 0, minimum: 0 });
const flag = () => Type.Boolean({ default: false });

const schema = table({
  host: text("0.0.0.0"),
  port: port(4000),
  socket: text(),
  "advertise-address": text(),
  store: words(["tikv", "memory"], { default: "tikv" }),
  path: text(),
  lease: text("20s"),
  "tmp-storage-path": text(),
  status: table({ "status-host": text(), "status-port": port(10_080) }),
  log: table({
    level: words(enumerations.logLevel, { default: "info" }),
    format: words(enumerations.logFormat, { default: "text" }),
    "slow-query-file": text(),
    "slow-threshold": Type.Integer({ default: 300, minimum: 0 }),
    file: table({
      filename: text(),
      "max-size": Type.Integer({ default: 300, minimum: 1, maximum: 4096 }),
      "max-days": count(),
      "max-backups": count(),
    }),
  }),
  performance: table({ "txn-total-size-limit": size({ default: 1024 ** 3, minimum: 1024 ** 2 }) }),
  gc: table({ "life-time": text("10m"), "run-interval": text("10m") }),
  security: table({
    "ssl-ca": text(),
    "ssl-cert": text(),
    "ssl-key": text(),
    "tls-version": words(["TLSv1.2", "TLSv1.3"], { default: "TLSv1.2" }),
    "auto-tls": flag(),
    "cluster-ssl-ca": text(),
    "cluster-ssl-cert": text(),
    "cluster-ssl-key": text(),
    "cluster-verify-cn": Type.Array(Type.String(), { default: [] }),
    "tls-transition": words(enumerations.tlsTransition, { default: "off" }),
    "skip-grant-table": flag(),
    "secure-bootstrap": flag(),
  }),
});

export type ConfigFile = Static<typeof schema>;

function pathsOf(properties: TProperties, section: string): string[] {
  return Object.entries(properties).flatMap(([name, key]) =>
    key.type === "object" ? pathsOf(key.properties as TProperties, joinPath(section, name)) : joinPath(section, name),
  );
}

const keys: KeyTable = { known: pathsOf(schema.properties, ""), harmless: harmlessKeys, unsupported: unsupportedKeys };

/** Throws a `ConfigError`. `ignored` has the harmless keys and flags of TiDB. */
export function readConfigFile(
  document: ConfigDocument,
  flags: ParsedFlags["values"],
): { readonly file: ConfigFile; readonly ignored: readonly string[] } {
  const ignoredFlags = tidbFlags.flatMap(({ name, key }) => {
    if (!flags.has(name)) return [];
    const value = key.split(".").reduceRight<unknown>((inner, part) => ({ [part]: inner }), flags.get(name));
    return checkKeys(withoutPlaces(value, `-${name}`), keys).map(() => `-${name}`);
  });
  return { ignored: [...checkKeys(document, keys), ...ignoredFlags], file: readDocument(schema, document) };
}
