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

/** The description is for docs/sql/keys.md. */
const about = <T extends object>(description: string, key: T): T => ({ ...key, description });

export const schema = table({
  host: about("the address for MySQL clients", text("0.0.0.0")),
  port: about("the port for MySQL clients", port(4000)),
  socket: about("a Unix socket for MySQL clients; `{Port}` stands for the port", text()),
  "advertise-address": about("the host that is registered in PD; empty for `host`, or the machine's name", text()),
  store: about("where the data is; `memory` needs no cluster and keeps nothing", words(["tikv", "memory"], { default: "tikv" })),
  path: about("the addresses of the placement drivers, separated by commas; required for a cluster", text()),
  lease: about("how long schema changes wait for this server if it dies", text("20s")),
  "tmp-storage-path": about("the folder for queries that do not fit in memory; empty for the system's", text()),
  status: table({
    "status-host": about("the address for monitoring; empty for `host`", text()),
    "status-port": about("the port for monitoring", port(10_080)),
  }),
  log: table({
    level: about("the lowest level that is logged", words(enumerations.logLevel, { default: "info" })),
    format: about("the format of log lines", words(enumerations.logFormat, { default: "text" })),
    "slow-query-file": about("the file for slow statements; empty for the log", text()),
    "slow-threshold": about(
      "statements that take this many milliseconds are logged, literals included",
      Type.Integer({ default: 300, minimum: 0 }),
    ),
    file: table({
      filename: about("the log file; empty for standard error", text()),
      "max-size": about("MiB at which the log file is rotated", Type.Integer({ default: 300, minimum: 1, maximum: 4096 })),
      "max-days": about("days after which rotated logs are deleted; 0 for no limit", count()),
      "max-backups": about("rotated logs that are kept; 0 for no limit", count()),
    }),
  }),
  performance: table({
    "txn-total-size-limit": about(
      "bytes of memory for one transaction; every row, index entry and lock counts with its size plus 200",
      size({ default: 1024 ** 3, minimum: 1024 ** 2 }),
    ),
  }),
  gc: table({
    "life-time": about("how long old row versions are kept", text("10m")),
    "run-interval": about("how often they are removed, with the data of dropped tables and indexes", text("10m")),
  }),
  security: table({
    "ssl-ca": about("the authority of a client's certificate, if it shows one", text()),
    "ssl-cert": about("the certificate with which TLS is offered to MySQL clients", text()),
    "ssl-key": about("its private key", text()),
    "tls-version": about("the lowest version for MySQL clients", words(["TLSv1.2", "TLSv1.3"], { default: "TLSv1.2" })),
    "auto-tls": about("refused unless `ssl-cert` and `ssl-key` are set: the server makes no certificate", flag()),
    "cluster-ssl-ca": about("the CA certificates for mutual TLS to PD and the stores, and on the status port", text()),
    "cluster-ssl-cert": about("this server's certificate for that", text()),
    "cluster-ssl-key": about("its private key", text()),
    "cluster-verify-cn": about("the common names that may use the status port; empty for all", Type.Array(Type.String(), { default: [] })),
    "tls-transition": about("the step of a switch to or from TLS", words(enumerations.tlsTransition, { default: "off" })),
    "skip-grant-table": about(
      "lets local clients in without a password, to [reset a forgotten one](troubleshooting.md#a-forgotten-root-password)",
      flag(),
    ),
    "secure-bootstrap": about("in a new cluster, `root` may connect only from localhost, even with a password", flag()),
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
