/** The keys of tidb.toml. */
import {
  type ConfigDocument,
  ConfigError,
  enumerations,
  formatConfigProblem,
  readDocument,
  type Static,
  size,
  type TProperties,
  Type,
  words,
} from "@skein/base";

const text = (value = "") => Type.String({ default: value });
const port = (value: number) => Type.Integer({ default: value, minimum: 0, maximum: 65_535 });

function schemaOf(allowsUnknownKeys: boolean) {
  const table = <T extends TProperties>(keys: T, additionalProperties = allowsUnknownKeys) =>
    Type.Object(keys, { default: {}, additionalProperties });
  return table({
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
      file: table({ filename: text(), "max-size": Type.Integer({ default: 300, minimum: 1, maximum: 4096 }) }),
    }),
    performance: table({ "txn-total-size-limit": size({ default: 1024 ** 3, minimum: 1024 ** 2 }) }),
    gc: table({ "life-time": text("10m"), "run-interval": text("10m") }),
    // A misspelt key here would silently leave the server less protected than intended.
    security: table(
      {
        "ssl-cert": text(),
        "ssl-key": text(),
        "cluster-ssl-ca": text(),
        "cluster-ssl-cert": text(),
        "cluster-ssl-key": text(),
        "cluster-verify-cn": Type.Array(Type.String(), { default: [] }),
        "tls-transition": words(enumerations.tlsTransition, { default: "off" }),
        "skip-grant-table": Type.Boolean({ default: false }),
      },
      false,
    ),
  });
}

export type ConfigFile = Static<ReturnType<typeof schemaOf>>;

/** Files written for TiDB have many more keys, so unknown ones are warnings unless `isStrict`. Throws a `ConfigError`. */
export function readConfigFile(document: ConfigDocument, isStrict: boolean): { readonly file: ConfigFile; readonly warnings: string[] } {
  try {
    return { file: readDocument(schemaOf(false), document), warnings: [] };
  } catch (error) {
    if (isStrict || !(error instanceof ConfigError)) throw error;
    return { file: readDocument(schemaOf(true), document), warnings: error.problems.map(formatConfigProblem) };
  }
}
