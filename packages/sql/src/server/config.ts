/** The server's configuration, from its flags and its file. */
import {
  type ConfigDocument,
  ConfigError,
  enumerations,
  type Given,
  lineOfPath,
  type ParsedFlags,
  type ServerLog,
  type TlsFilePaths,
  type TlsUpgradeOptions,
  takeDuration,
  takeInteger,
  takeText,
  takeWord,
  ValueRefusal,
} from "@skein/base";
import type { AccountOptions } from "../accounts/account-store.ts";
import { type ConfigFile, readConfigFile } from "./config-file.ts";

export interface Config extends AccountOptions {
  readonly host: string;
  readonly port: number;
  /** The path of a Unix socket, in which `{Port}` stands for the port. Empty: none. */
  readonly socket: string;
  /** Empty: the host that it listens on, or the machine's name. */
  readonly advertiseHost: string;
  readonly statusHost: string;
  readonly statusPort: number;
  readonly store: "tikv" | "memory";
  readonly endpoints: readonly string[];
  readonly leaseMs: number;
  readonly gcLifeMs: number;
  readonly gcIntervalMs: number;
  readonly transactionBytesMax: number;
  /** Empty: the system's. */
  readonly temporaryFolder: string;
  readonly log: ServerLog;
  readonly slowLogFile: string;
  readonly slowMs: number;
  /** With the paths of the files. */
  readonly clientTls: TlsUpgradeOptions | null;
  readonly clusterTls: TlsFilePaths | null;
  readonly allowedCommonNames: readonly string[];
  /** The keys and flags of TiDB that have no effect. */
  readonly ignored: readonly string[];
}

const dayMs = 86_400_000;
const takePort = (given: Given) => takeInteger(given, { min: 0, max: 65_535 });
const durationUpTo = (max: number) => (given: Given) => takeDuration(given, { min: 1000, max });

/** Throws a `ConfigError`. */
export function readConfig(flags: ParsedFlags["values"], document: ConfigDocument): Config {
  const { file, ignored } = readConfigFile(document, flags);
  const take = <T>(parse: (given: Given) => T, key: string, flag = key): T => {
    const inFile = key.split(".").reduce<unknown>((table, name) => (table as Record<string, unknown>)[name], file);
    try {
      return parse({ value: flags.get(flag) ?? inFile });
    } catch (error) {
      if (!(error instanceof ValueRefusal)) throw error;
      if (!flags.has(flag)) throw refusal(document, key, error.message);
      throw new ConfigError([{ file: `-${flag}`, path: "", kind: "value", message: error.message }]);
    }
  };
  const host = take(takeText, "host");
  const takeTransition = (given: Given) => {
    const word = takeWord(given, enumerations.tlsTransition);
    if (word !== "off" && file.security["cluster-ssl-ca"] === "") throw new ValueRefusal("needs security.cluster-ssl-ca");
    return word;
  };
  return {
    host,
    port: take(takePort, "port", "P"),
    socket: take(takeText, "socket"),
    advertiseHost: take(takeText, "advertise-address"),
    statusHost: take(takeText, "status.status-host", "status-host") || host,
    statusPort: take(takePort, "status.status-port", "status"),
    store: take((given) => takeWord(given, { words: ["tikv", "memory"] as const }), "store"),
    endpoints: take(takeEndpoints, "path"),
    leaseMs: take(durationUpTo(dayMs), "lease"),
    gcLifeMs: take(durationUpTo(365 * dayMs), "gc.life-time"),
    gcIntervalMs: take(durationUpTo(7 * dayMs), "gc.run-interval"),
    transactionBytesMax: file.performance["txn-total-size-limit"],
    temporaryFolder: take(takeText, "tmp-storage-path", "temp-dir"),
    log: {
      level: take((given) => takeWord(given, enumerations.logLevel), "log.level", "L"),
      file: take(takeText, "log.file.filename", "log-file"),
      format: file.log.format,
      bytesMax: file.log.file["max-size"] * 1024 ** 2,
      backupsMax: file.log.file["max-backups"],
      daysMax: file.log.file["max-days"],
    },
    slowLogFile: take(takeText, "log.slow-query-file", "log-slow-query"),
    slowMs: file.log["slow-threshold"],
    rootHost: rootHostOf(flags, file),
    ...securityOf(file, document, take(takeTransition, "security.tls-transition", "tls-transition")),
    ignored,
  };
}

function rootHostOf(flags: ParsedFlags["values"], { security }: ConfigFile): Config["rootHost"] {
  if (flags.get("initialize-insecure") === true) return "%";
  return (flags.get("initialize-secure") ?? security["secure-bootstrap"]) ? "localhost" : undefined;
}

function securityOf({ security }: ConfigFile, document: ConfigDocument, transition: TlsFilePaths["transition"]) {
  const areSet = (...keys: (keyof typeof security)[]) => {
    const given = keys.find((key) => security[key] !== "");
    const missing = keys.find((key) => security[key] === "");
    if (given !== undefined && missing !== undefined) throw refusal(document, `security.${given}`, `also needs security.${missing}`);
    return given !== undefined;
  };
  const hasClientTls = areSet("ssl-cert", "ssl-key");
  if (security["ssl-ca"] !== "" && !hasClientTls)
    throw refusal(document, "security.ssl-ca", "is not supported without security.ssl-cert and security.ssl-key");
  if (security["auto-tls"] && !hasClientTls)
    throw refusal(document, "security.auto-tls", "true is not supported; set security.ssl-cert and security.ssl-key");
  const clientTls = {
    cert: security["ssl-cert"],
    key: security["ssl-key"],
    ca: security["ssl-ca"] || undefined,
    minVersion: security["tls-version"],
  };
  const hasClusterTls = areSet("cluster-ssl-ca", "cluster-ssl-cert", "cluster-ssl-key");
  if (security["cluster-verify-cn"].length > 0) areSet("cluster-verify-cn", "cluster-ssl-ca");
  const { "cluster-ssl-ca": ca, "cluster-ssl-cert": cert, "cluster-ssl-key": key } = security;
  const names = { ca: "security.cluster-ssl-ca", cert: "security.cluster-ssl-cert", key: "security.cluster-ssl-key" };
  return {
    clientTls: hasClientTls ? clientTls : null,
    clusterTls: hasClusterTls ? { ca, cert, key, names, transition } : null,
    allowedCommonNames: security["cluster-verify-cn"],
    isRescueMode: security["skip-grant-table"],
  };
}

function takeEndpoints(given: Given): string[] {
  return (takeText(given).match(/[^,\s]+/g) ?? []).map((endpoint) => {
    const [, address, port] = /^(?:https?:\/\/)?((?:[\w.-]+|\[[\da-f:]+\]):(\d+))\/?$/i.exec(endpoint) ?? [];
    if (address === undefined || Number(port) > 65_535) throw new ValueRefusal(`"${endpoint}" is not the host:port of a PD server`);
    return address;
  });
}

function refusal(document: ConfigDocument, path: string, message: string): ConfigError {
  const line = lineOfPath(document, path);
  return new ConfigError([{ file: document.file, ...(line !== undefined && { line }), path, kind: "value", message }]);
}
