/** pd-server's configuration file and flags. Flags win over the file; unknown keys and bad values are refused. */
import {
  ConfigError,
  enumerations,
  type FlagDefinition,
  FlagError,
  formatDuration,
  formatSize,
  type LogLevel,
  type ParsedFlags,
  parseFlags,
  readTlsFiles,
  type ServerLog,
  type TlsFilePaths,
  takeWord,
} from "@skein/base";
import type { ServerTls } from "@skein/rpc";
import { plainVersion } from "../../cluster/core/semver.ts";
import { pdErrors } from "../../errors.ts";
import { fileWords, openPdFile, type PdFile, withPlace } from "./config-file.ts";
import type { DynamicConfig } from "./core/items.ts";
import {
  ConfigRefusal,
  defaultReplicationMode,
  defaultsOf,
  drAutoSyncForm,
  dynamicJson,
  type JsonObject,
  pdServerForm,
  replicationForm,
  replicationModeJson,
  scheduleForm,
  sectionJson,
} from "./core/json-form.ts";
import { check } from "./core/update.ts";

export interface TlsPaths extends TlsFilePaths {
  readonly certAllowedCn: readonly string[];
}

export interface PdConfig {
  readonly name: string;
  readonly dataDir: string;
  readonly clientUrls: readonly string[];
  readonly advertiseClientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  readonly advertisePeerUrls: readonly string[];
  /** `n1=http://…,n2=…`; this member alone unless given. */
  readonly initialCluster: string;
  readonly initialClusterState: "new" | "existing";
  readonly initialClusterToken: string;
  /** Client URLs of members. */
  readonly join: readonly string[];
  readonly forceNewCluster: boolean;
  readonly leaseS: number;
  readonly tsoSaveIntervalMs: number;
  readonly tsoUpdateIntervalMs: number;
  readonly leaderPriorityCheckMs: number;
  readonly quotaBackendBytes: number;
  readonly autoCompactionMode: string;
  readonly autoCompactionRetention: string;
  readonly maxRequestBytes: number;
  readonly tickIntervalMs: number;
  readonly electionIntervalMs: number;
  /** The labels of this member's host. */
  readonly labels: Readonly<Record<string, string>>;
  readonly log: ServerLog;
  readonly tls: TlsPaths | null;
  readonly isTrustedNetwork: boolean;
  readonly dynamic: DynamicConfig;
  /** The file's keys that upstream PD has removed. */
  readonly undefinedItems: readonly string[];
  /** A sentence for each key that is ignored. */
  readonly hints: readonly string[];
}

export type Launch =
  | { readonly kind: "run"; readonly config: PdConfig }
  | { readonly kind: "print"; readonly what: "version" | "help" }
  | { readonly kind: "checked"; readonly message: string }
  | { readonly kind: "refuse"; readonly message: string };

export const pdFlags: readonly FlagDefinition[] = [
  { name: "V", kind: "boolean", help: "print the version and exit" },
  { name: "version", kind: "boolean", help: "the same as -V" },
  { name: "help", kind: "boolean", help: "print this help and exit" },
  { name: "h", kind: "boolean", help: "the same as -help" },
  { name: "config", kind: "text", help: "path of the configuration file (TOML)" },
  { name: "config-check", kind: "boolean", help: "check the configuration file and exit" },
  { name: "name", kind: "text", help: "name of this member (default pd-<host name>)" },
  { name: "data-dir", kind: "text", help: "folder for metadata and regions (default default.<name>)" },
  { name: "client-urls", kind: "text", help: "URLs to listen on for clients (default http://127.0.0.1:2379)" },
  { name: "advertise-client-urls", kind: "text", help: "where clients find this member (default: the client URLs)" },
  { name: "peer-urls", kind: "text", help: "URLs to listen on for other members (default http://127.0.0.1:2380)" },
  { name: "advertise-peer-urls", kind: "text", help: "where other members find this one (default: the peer URLs)" },
  { name: "initial-cluster", kind: "text", help: "members of a new cluster: n1=http://host:2380,n2=…" },
  { name: "join", kind: "text", help: "client URLs of a running cluster to join" },
  { name: "metrics-addr", kind: "text", help: "must be empty: metrics are served at /metrics on the client port" },
  { name: "L", kind: "text", help: "log level: debug, info, warn, error, fatal (default info)" },
  { name: "log-file", kind: "text", help: "log to this file instead of standard error" },
  { name: "tls-transition", kind: "text", help: "while a cluster switches TLS on or off: allow, prefer or off" },
  { name: "trusted-network", kind: "boolean", help: "without TLS, serve callers on other machines too" },
  { name: "cacert", kind: "text", help: "path of the CA certificates used to verify peers" },
  { name: "cert", kind: "text", help: "path of this member's certificate" },
  { name: "key", kind: "text", help: "path of this member's private key" },
  { name: "force-new-cluster", kind: "boolean", help: "start a cluster of one member from this member's data" },
];

export function launchPd(
  argv: readonly string[],
  env: { readonly hostname: string; readonly readFile: (path: string) => string; readonly cwd: string },
): Launch {
  try {
    const { values: flags, rest } = parseFlags(pdFlags, argv);
    if (rest.length > 0) throw new FlagError(`${rest[0]} is not defined flag`);
    const isSet = (name: string) => flags.get(name) === true;
    if (isSet("V") || isSet("version")) return { kind: "print", what: "version" };
    if (isSet("help") || isSet("h")) return { kind: "print", what: "help" };
    const path = textOf(flags, "config");
    const file = openPdFile(path, env.readFile);
    const config = configOf(file, flags, env);
    try {
      check(config.dynamic);
    } catch (error) {
      throw error instanceof ConfigRefusal ? withPlace(error, file, path) : error;
    }
    if (isSet("config-check")) return { kind: "checked", message: [...warningsOf(config), "config check successful"].join("\n") };
    return { kind: "run", config };
  } catch (error) {
    if (error instanceof ConfigError && error.problems[0]?.kind === "encoding")
      return { kind: "refuse", message: pdErrors.unreadableFile([error.message]).message };
    if (error instanceof ConfigError || error instanceof FlagError || error instanceof ConfigRefusal || pdErrors.invalidConfig.is(error))
      return { kind: "refuse", message: pdErrors.invalidConfig.is(error) ? error.detail : error.message };
    throw error;
  }
}

/** Upstream PD's message, followed by advice. */
export function warningsOf({ undefinedItems, hints }: PdConfig): readonly string[] {
  return undefinedItems.length === 0 ? hints : [undefinedText(undefinedItems), ...hints];
}

function undefinedText(items: readonly string[]): string {
  return `Config contains undefined item: ${items.join(", ")}`;
}

function refuse(text: string): never {
  throw pdErrors.invalidConfig([text]);
}

function dynamicOf(file: PdFile): DynamicConfig {
  const schedule = file.section("schedule", scheduleForm);
  const pdServer = file.section("pd-server", pdServerForm);
  return Object.freeze({
    // 0 stands for what the size implies.
    schedule:
      schedule.maxMergeRegionKeys === 0
        ? Object.freeze({ ...schedule, maxMergeRegionKeys: schedule.maxMergeRegionSize * 10_000 })
        : schedule,
    replication: file.section("replication", replicationForm),
    pdServer,
    clusterVersion: plainVersion(file.text("cluster-version") ?? "0.0.0"),
    labelProperty: file.labelProperties(),
    replicationMode: Object.freeze({
      mode: file.word("replication-mode.replication-mode", fileWords.replicationMode) ?? "majority",
      drAutoSync: file.section("replication-mode.dr-auto-sync", drAutoSyncForm),
    }),
  });
}

export function logLevelOf(text: string): LogLevel | null {
  try {
    return takeWord({ value: text }, enumerations.logLevel);
  } catch {
    return null;
  }
}

function transitionOf(text: string): TlsPaths["transition"] | undefined {
  const { words } = enumerations.tlsTransition;
  if (text === "") return undefined;
  return words.find((word) => word === text.toLowerCase()) ?? refuse(`tls-transition ${text} is not one of ${words.join(", ")}`);
}

/** URLs with commas; without a host they are this machine's. `what` names the key and its place. */
function urlsOf(what: string, text: string): readonly string[] {
  return text
    .split(",")
    .map((url) => url.trim())
    .filter((url) => url !== "")
    .map((url) => {
      if (/:\/\/:\d/.test(url) && /advertise/.test(what)) refuse(`${what}: ${url} has no host that others can reach`);
      const plain = url.replace(/\/$/, "").replace(/^(https?:\/\/)(?=:\d+$)/, "$1127.0.0.1");
      if (/^https?:\/\/[^/\s]+:\d+$/.test(plain)) return plain;
      const meant = /^[^/\s]*:\d+$/.test(plain) ? `; write http://${plain.startsWith(":") ? "127.0.0.1" : ""}${plain}` : "";
      return refuse(`${what}: ${url} is not a URL of the form http://host:port${meant}`);
    });
}

function textOf(flags: ParsedFlags["values"], name: string): string {
  const value = flags.get(name);
  return typeof value === "string" ? value : "";
}

function configOf(file: PdFile, flags: ParsedFlags["values"], env: { readonly hostname: string; readonly cwd: string }): PdConfig {
  const text = (flag: string, key: string) => textOf(flags, flag) || (file.text(key) ?? "");
  const urls = (key: string, fallback: string) => {
    const isFlag = textOf(flags, key) !== "" || file.text(key) === undefined;
    return urlsOf(isFlag ? key : `${file.placeOf(key)}: ${key}`, text(key, key) || fallback);
  };
  /** The place to begin a refusal with, when one of the keys is in the file. */
  const inFile = (...keys: readonly string[]) => (keys.some((key) => file.text(key) !== undefined) ? `${file.placeOf(...keys)}: ` : "");
  const name = text("name", "name") || `pd-${env.hostname}`;
  const clientUrls = urls("client-urls", "http://127.0.0.1:2379");
  const peerUrls = urls("peer-urls", "http://127.0.0.1:2380");
  const advertisePeerUrls = urls("advertise-peer-urls", peerUrls.join(","));
  const join = urls("join", "");
  const givenCluster = text("initial-cluster", "initial-cluster").replace(/\s*,\s*/g, ",");
  if (join.length > 0 && flags.has("initial-cluster")) refuse("-initial-cluster and -join can not be provided at the same time");
  const dataDir = text("data-dir", "data-dir") || `default.${name}`;
  const level = textOf(flags, "L");
  const logLevel =
    level === "" ? (file.word("log.level", fileWords.logLevel) ?? "info") : (logLevelOf(level) ?? refuse(`log level ${level} is illegal`));
  const logFile = text("log-file", "log.file.filename");
  if (logFile !== "" && isInside(absolute(env.cwd, dataDir), absolute(env.cwd, logFile)))
    refuse(`${inFile("log.file.filename")}log directory shouldn't be the subdirectory of data directory`);
  const logMebibytes = file.integer("log.file.max-size");
  const leaseS = file.integer("lease") ?? 5;
  const updateMs = file.durationMs("tso-update-physical-interval") ?? 50;
  const nameOf = (key: string) => `${inFile(key)}${key}`;
  const names = { ca: nameOf("security.cacert-path"), cert: nameOf("security.cert-path"), key: nameOf("security.key-path") };
  const ca = text("cacert", "security.cacert-path");
  const cert = text("cert", "security.cert-path");
  const key = text("key", "security.key-path");
  const transition =
    transitionOf(textOf(flags, "tls-transition")) ?? file.word("security.tls-transition", fileWords.tlsTransition) ?? "off";
  if ((ca === "" || cert === "" || key === "") && (ca + cert + key !== "" || transition !== "off"))
    refuse(
      `${inFile("security.cacert-path", "security.cert-path", "security.key-path")}security: cacert-path, cert-path and key-path must be given together`,
    );
  const certAllowedCn = file.list("security.cert-allowed-cn") ?? [];
  if (ca === "" && certAllowedCn.length > 0) file.refuse("security.cert-allowed-cn", "needs cacert-path, cert-path and key-path");
  if (textOf(flags, "metrics-addr") !== "") refuse("-metrics-addr is not supported; let Prometheus read /metrics on the client port");
  return {
    name,
    dataDir,
    clientUrls,
    advertiseClientUrls: urls("advertise-client-urls", clientUrls.join(",")),
    peerUrls,
    advertisePeerUrls,
    initialCluster: givenCluster || advertisePeerUrls.map((url) => `${name}=${url}`).join(","),
    initialClusterState: file.word("initial-cluster-state", fileWords.clusterState) ?? "new",
    initialClusterToken: file.text("initial-cluster-token") ?? "pd-cluster",
    join,
    forceNewCluster: flags.get("force-new-cluster") === true || file.flag("force-new-cluster") === true,
    leaseS,
    tsoSaveIntervalMs: file.durationMs("tso-save-interval") ?? leaseS * 1000,
    tsoUpdateIntervalMs: Math.min(10_000, Math.max(1, updateMs)),
    leaderPriorityCheckMs: 60_000,
    quotaBackendBytes: file.sizeBytes("quota-backend-bytes") ?? 8 * 1024 ** 3,
    autoCompactionMode: file.word("auto-compaction-mode", fileWords.compactionMode) ?? "periodic",
    autoCompactionRetention: file.text("auto-compaction-retention-v2") ?? file.text("auto-compaction-retention") ?? "1h",
    maxRequestBytes: file.sizeBytes("max-request-bytes") ?? 157_286_400,
    tickIntervalMs: file.durationMs("tick-interval") ?? 500,
    electionIntervalMs: file.durationMs("election-interval") ?? 3000,
    labels: file.texts("labels"),
    log: {
      level: logLevel,
      file: logFile,
      format: file.word("log.format", fileWords.logFormat) ?? "text",
      bytesMax: logMebibytes && logMebibytes * 1024 ** 2,
      backupsMax: file.integer("log.file.max-backups"),
      daysMax: file.integer("log.file.max-days"),
    },
    tls: ca === "" ? null : { ca, cert, key, names, transition, certAllowedCn },
    isTrustedNetwork: (flags.get("trusted-network") ?? file.flag("security.trusted-network")) === true,
    dynamic: dynamicOf(file),
    undefinedItems: file.undefinedItems,
    hints: file.hints,
  };
}

function absolute(cwd: string, path: string): string {
  const parts: string[] = [];
  for (const part of (path.startsWith("/") ? path : `${cwd}/${path}`).split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return `/${parts.join("/")}`;
}

function isInside(folder: string, path: string): boolean {
  return path.startsWith(`${folder}/`);
}

/** As `/config` shows it; `dynamic` is what holds now. */
export function configJson(config: PdConfig, dynamic: DynamicConfig, logLevel: string): JsonObject {
  const shown = dynamicJson(dynamic);
  return {
    "client-urls": config.clientUrls.join(","),
    "peer-urls": config.peerUrls.join(","),
    "advertise-client-urls": config.advertiseClientUrls.join(","),
    "advertise-peer-urls": config.advertisePeerUrls.join(","),
    name: config.name,
    "data-dir": config.dataDir,
    "force-new-cluster": config.forceNewCluster,
    "initial-cluster": config.initialCluster,
    "initial-cluster-state": config.initialClusterState,
    "initial-cluster-token": config.initialClusterToken,
    join: config.join.join(","),
    lease: config.leaseS,
    log: { level: logLevel, format: config.log.format, file: { filename: config.log.file } },
    "tso-save-interval": formatDuration(config.tsoSaveIntervalMs),
    "tso-update-physical-interval": formatDuration(config.tsoUpdateIntervalMs),
    metric: { job: config.name, address: "", interval: "15s" },
    schedule: shown["schedule"],
    replication: shown["replication"],
    "pd-server": shown["pd-server"],
    "cluster-version": shown["cluster-version"],
    labels: config.labels,
    "quota-backend-bytes": formatSize(config.quotaBackendBytes),
    "auto-compaction-mode": config.autoCompactionMode,
    "auto-compaction-retention-v2": config.autoCompactionRetention,
    TickInterval: formatDuration(config.tickIntervalMs),
    ElectionInterval: formatDuration(config.electionIntervalMs),
    PreVote: true,
    "max-request-bytes": config.maxRequestBytes,
    security: {
      "cacert-path": config.tls?.ca ?? "",
      "cert-path": config.tls?.cert ?? "",
      "key-path": config.tls?.key ?? "",
      "cert-allowed-cn": config.tls === null || config.tls.certAllowedCn.length === 0 ? null : config.tls.certAllowedCn,
    },
    "label-property": shown["label-property"],
    WarningMsgs: config.undefinedItems.length === 0 ? null : [undefinedText(config.undefinedItems)],
    "replication-mode": shown["replication-mode"],
  };
}

export function defaultConfigJson(hostname: string): JsonObject {
  const config = configOf(
    openPdFile("", () => ""),
    new Map(),
    { hostname, cwd: "/" },
  );
  return configJson(config, { ...config.dynamic, schedule: defaultsOf(scheduleForm), replicationMode: defaultReplicationMode }, "info");
}

/** For the routes of single sections. */
export const sectionForms = { schedule: scheduleForm, replication: replicationForm, "pd-server": pdServerForm } as const;
export { replicationModeJson, sectionJson };

/** The files of the paths; null without TLS. Throws a coded refusal with the key whose file cannot be read. */
export function readTls(paths: TlsPaths | null, readFile: (path: string) => string): ServerTls | null {
  try {
    return paths === null ? null : readTlsFiles(paths, readFile);
  } catch (error) {
    if (error instanceof ConfigError) throw pdErrors.invalidConfig([error.message]);
    throw error;
  }
}
