/** dm-master.toml, dm-worker.toml and their flags. Flags win over the file; unknown keys are refused. */
import {
  type CodedError,
  type ConfigDocument,
  ConfigError,
  causeText,
  checkShape,
  countOrDefault,
  type DefinedError,
  enumerations,
  type FlagDefinition,
  FlagError,
  isCodedError,
  type LogLevel,
  lineOfPath,
  openToml,
  parseFlags,
  readDocument,
  readTlsFiles,
  type Static,
  size,
  stringifyToml,
  type TlsFilePaths,
  type TSchema,
  Type,
  takeAddress,
  takeDuration,
  ValueRefusal,
  words,
} from "@skein/base";
import type { ServerTls } from "@skein/rpc";
import { dmErrors } from "../errors.ts";

const text = (value = "") => Type.String({ default: value });

const logKeys = {
  "log-level": words(enumerations.logLevel, { default: "info" }),
  "log-file": text(),
  "log-format": words(enumerations.logFormat, { default: "text" }),
  "log-rotate": text(),
  "ssl-ca": text(),
  "ssl-cert": text(),
  "ssl-key": text(),
  "cert-allowed-cn": Type.Array(Type.String(), { default: [] }),
  "tls-transition": words(enumerations.tlsTransition, { default: "off" }),
  "trusted-network": Type.Boolean({ default: false }),
  // The output of TiDB DM's `config master` and `config worker` must be usable as a configuration file.
  "config-file": Type.Optional(Type.Unknown()),
  "ssl-ca-base64": Type.Optional(Type.Literal("")),
  "ssl-cert-base64": Type.Optional(Type.Literal("")),
  "ssl-key-base64": Type.Optional(Type.Literal("")),
};

const masterShape = Type.Object(
  {
    ...logKeys,
    "master-addr": text(),
    "advertise-addr": text(),
    name: text(),
    "data-dir": text(),
    "initial-cluster": text(),
    "initial-cluster-state": words(enumerations.clusterState, { default: "new" }),
    "peer-urls": text("http://127.0.0.1:8291"),
    "advertise-peer-urls": text(),
    join: text(),
    "max-txn-ops": countOrDefault(2048),
    "max-request-bytes": size({ default: 1_572_864 }),
    "auto-compaction-mode": words(enumerations.compactionMode, { default: "periodic" }),
    "auto-compaction-retention": text("1h"),
    "quota-backend-bytes": size({ default: 2_147_483_648 }),
    "v1-sources-path": text(),
    "secret-key-path": text(),
    "rpc-timeout": text("30s"),
    "max-sources-per-worker": Type.Integer({ default: 1, minimum: 1, maximum: 1000 }),
    "rpc-rate-limit": Type.Number({ default: 10 }),
    "rpc-rate-burst": Type.Integer({ default: 40 }),
    openapi: Type.Boolean({ default: false }),
    experimental: Type.Object({ openapi: Type.Boolean({ default: false }) }, { additionalProperties: false, default: {} }),
  },
  { additionalProperties: false },
);

const workerShape = Type.Object(
  {
    ...logKeys,
    "worker-addr": text(),
    "advertise-addr": text(),
    "redact-info-log": Type.Boolean({ default: false }),
    join: text(),
    name: text(),
    "keepalive-ttl": countOrDefault(60),
    "relay-keepalive-ttl": countOrDefault(1800),
    "relay-dir": text(),
  },
  { additionalProperties: false },
);

export interface LogConfig {
  readonly level: LogLevel;
  /** "" is standard error. */
  readonly file: string;
  readonly format: "text" | "json";
}

export interface MasterConfig {
  readonly name: string;
  readonly masterAddr: string;
  readonly advertiseAddr: string;
  readonly peerUrls: string;
  readonly advertisePeerUrls: string;
  readonly dataDir: string;
  /** "" when this master is on its own. */
  readonly initialCluster: string;
  readonly initialClusterState: "new" | "existing";
  readonly join: readonly string[];
  readonly maxTxnOps: number;
  readonly maxRequestBytes: number;
  readonly autoCompactionMode: string;
  readonly autoCompactionRetention: string;
  readonly quotaBackendBytes: number;
  readonly v1SourcesPath: string;
  readonly secretKeyPath: string;
  readonly rpcTimeoutMs: number;
  readonly sourcesPerWorkerMax: number;
  readonly rpcRateLimit: number;
  readonly rpcRateBurst: number;
  readonly openapi: boolean;
  readonly log: LogConfig;
  readonly tls: TlsPaths | null;
  readonly isTrustedNetwork: boolean;
  /** As TOML, for `config master`. */
  readonly toml: string;
}

export interface WorkerConfig {
  readonly name: string;
  readonly workerAddr: string;
  readonly advertiseAddr: string;
  readonly join: readonly string[];
  readonly keepaliveTtlSeconds: number;
  readonly relayKeepaliveTtlSeconds: number;
  readonly relayDir: string;
  readonly redactInfoLog: boolean;
  readonly log: LogConfig;
  readonly tls: TlsPaths | null;
  readonly isTrustedNetwork: boolean;
  readonly toml: string;
}

export interface TlsPaths extends TlsFilePaths {
  readonly certAllowedCn: readonly string[];
}

const commonFlags: readonly FlagDefinition[] = [
  { name: "V", kind: "boolean", help: "print the version and exit" },
  { name: "help", kind: "boolean", help: "print this help and exit" },
  { name: "h", kind: "boolean", help: "print this help and exit" },
  { name: "print-sample-config", kind: "boolean", help: "print a sample of the configuration file and exit" },
  { name: "config", kind: "text", help: "path of the configuration file (TOML)" },
  { name: "L", kind: "text", help: "log level: debug, info, warn, error, fatal", defaultText: "info" },
  { name: "log-level", kind: "text", help: "the same as -L" },
  { name: "log-file", kind: "text", help: "log to this file instead of standard error" },
  { name: "log-format", kind: "text", help: "text or json", defaultText: "text" },
  { name: "ssl-ca", kind: "text", help: "path of the CA certificates used to verify peers" },
  { name: "ssl-cert", kind: "text", help: "path of this node's certificate" },
  { name: "ssl-key", kind: "text", help: "path of this node's key" },
  { name: "cert-allowed-cn", kind: "list", help: "common names that may connect" },
  { name: "tls-transition", kind: "text", help: "while a cluster switches TLS on or off: allow, prefer or off" },
  { name: "trusted-network", kind: "boolean", help: "without TLS, serve callers on other machines too" },
  { name: "advertise-addr", kind: "text", help: "address to advertise, host:port" },
  { name: "name", kind: "text", help: "name of this member, unique in the cluster" },
  { name: "join", kind: "text", help: "comma-separated addresses of the masters; a worker waits until one answers" },
];

export const masterFlags: readonly FlagDefinition[] = [
  ...commonFlags,
  { name: "master-addr", kind: "text", help: "address to listen on, host:port" },
  { name: "data-dir", kind: "text", help: "folder of this master's data", defaultText: "default.<name>" },
  { name: "initial-cluster", kind: "text", help: "members of a new cluster: name=peer-url,…" },
  { name: "max-sources-per-worker", kind: "number", help: "how many sources a worker serves when none is free", defaultText: "1" },
  { name: "peer-urls", kind: "text", help: "addresses for the other masters", defaultText: "http://127.0.0.1:8291" },
  { name: "advertise-peer-urls", kind: "text", help: "peer addresses to advertise" },
  { name: "max-txn-ops", kind: "number", help: "maximum operations per metadata transaction", defaultText: "2048" },
  { name: "max-request-bytes", kind: "number", help: "maximum size of a metadata request, in bytes" },
  { name: "auto-compaction-mode", kind: "text", help: "periodic or revision", defaultText: "periodic" },
  { name: "auto-compaction-retention", kind: "text", help: "how much history the metadata store keeps", defaultText: "1h" },
  { name: "quota-backend-bytes", kind: "number", help: "size limit of the metadata store" },
  { name: "v1-sources-path", kind: "text", help: "folder with the source files of a DM 1.0 cluster to take over" },
  { name: "secret-key-path", kind: "text", help: "path of the key that passwords are encrypted with" },
  { name: "openapi", kind: "boolean", help: "serve /api/v1" },
];

export const workerFlags: readonly FlagDefinition[] = [
  ...commonFlags,
  { name: "worker-addr", kind: "text", help: "address to listen on, host:port" },
  {
    name: "keepalive-ttl",
    kind: "number",
    help: "seconds without a keepalive before the worker is considered offline",
    defaultText: "60",
  },
  { name: "relay-keepalive-ttl", kind: "number", help: "the same for a worker that pulls relay logs", defaultText: "1800" },
  { name: "relay-dir", kind: "text", help: "folder of relay logs" },
  { name: "redact-info-log", kind: "boolean", help: "show row values as ? in logs" },
];

/** Whether the launcher should run, or print and exit. */
export type Launch<T> =
  | { readonly kind: "run"; readonly config: T }
  | { readonly kind: "print"; readonly what: "version" | "sample" | "help" }
  /** Printed after `parse cmd flags err: `; exit code 2. */
  | { readonly kind: "refuse"; readonly message: string };

export interface LaunchContext {
  readonly hostname: string;
  /** Throws when the file cannot be read. */
  readonly readFile: (path: string) => string;
}

/** Decides how dm-master starts. Never throws: a bad value yields a refusal with the coded error's message. */
export function launchMaster(argv: readonly string[], context: LaunchContext): Launch<MasterConfig> {
  return launch(masterFlags, masterShape, argv, context, "master config contained unknown configuration options", (shape, at) => {
    const masterAddr = shape["master-addr"].trim().replace(/^https?:\/\//, "");
    const advertise = shape["advertise-addr"].trim().replace(/^https?:\/\//, "") || masterAddr;
    if (!isHostPort(masterAddr)) throw at.refuse("master-addr", dmErrors.masterAddress([shape["master-addr"]]));
    if (shape["advertise-addr"] === "" && !isReachable(masterAddr)) throw at.refuse("master-addr", dmErrors.masterAddress([masterAddr]));
    if (!isReachable(advertise)) throw at.refuse("advertise-addr", dmErrors.advertiseAddress([advertise]));
    const tls = tlsPaths(shape, at, dmErrors.masterTls);
    const name = shape.name === "" ? `dm-master-${context.hostname}` : shape.name;
    const isHttps = tls !== null && tls.transition !== "allow";
    const peerUrls = withScheme(shape["peer-urls"], isHttps);
    const advertisePeerUrls = shape["advertise-peer-urls"] === "" ? peerUrls : withScheme(shape["advertise-peer-urls"], isHttps);
    for (const url of advertisePeerUrls.split(",")) {
      if (!URL.canParse(url) || /^\[?(0\.0\.0\.0|::)\]?$/.test(new URL(url).hostname))
        throw at.refuse(shape["advertise-peer-urls"] === "" ? "peer-urls" : "advertise-peer-urls", dmErrors.peerUrls([advertisePeerUrls]));
    }
    const rpcTimeoutMs = taken(
      () => takeDuration({ value: shape["rpc-timeout"] }, { min: 1 }),
      (problem) => at.refuse("rpc-timeout", dmErrors.masterTimeout([problem])),
    );
    const join = endpointsOf(shape.join, (problem) => at.refuse("join", dmErrors.joinEtcd([problem])));
    if (join.length === 1 && join[0] === advertise) throw at.refuse("join", dmErrors.joinEtcd([`join self ${advertise} is forbidden`]));
    return {
      name,
      masterAddr,
      advertiseAddr: advertise,
      peerUrls,
      advertisePeerUrls,
      dataDir: shape["data-dir"] === "" ? `default.${name}` : shape["data-dir"],
      initialCluster: listOf(shape["initial-cluster"]).join(","),
      initialClusterState: shape["initial-cluster-state"],
      join,
      maxTxnOps: shape["max-txn-ops"],
      maxRequestBytes: shape["max-request-bytes"] || 1_572_864,
      autoCompactionMode: shape["auto-compaction-mode"],
      autoCompactionRetention: shape["auto-compaction-retention"],
      quotaBackendBytes: Math.max(500 * 2 ** 20, shape["quota-backend-bytes"]),
      v1SourcesPath: shape["v1-sources-path"],
      secretKeyPath: shape["secret-key-path"],
      rpcTimeoutMs,
      sourcesPerWorkerMax: shape["max-sources-per-worker"],
      rpcRateLimit: shape["rpc-rate-limit"] > 0 ? shape["rpc-rate-limit"] : 10,
      rpcRateBurst: shape["rpc-rate-burst"] > 0 ? shape["rpc-rate-burst"] : 40,
      openapi: shape.openapi || shape.experimental.openapi,
      log: logConfig(shape),
      tls,
      isTrustedNetwork: shape["trusted-network"],
      toml: stringifyToml({ ...shape, name, "advertise-addr": advertise, "peer-urls": peerUrls, "advertise-peer-urls": advertisePeerUrls }),
    };
  });
}

/** The same for dm-worker. */
export function launchWorker(argv: readonly string[], context: LaunchContext): Launch<WorkerConfig> {
  return launch(workerFlags, workerShape, argv, context, "worker config contains unknown configuration options", (shape, at) => {
    const workerAddr = shape["worker-addr"].trim().replace(/^https?:\/\//, "");
    const advertise = shape["advertise-addr"].trim().replace(/^https?:\/\//, "") || workerAddr;
    if (!isHostPort(workerAddr)) throw at.refuse("worker-addr", dmErrors.workerAddress([shape["worker-addr"]]));
    if (!isReachable(advertise))
      throw at.refuse(shape["advertise-addr"] === "" ? "worker-addr" : "advertise-addr", dmErrors.workerAddress([advertise]));
    const join = endpointsOf(shape.join, (problem) => at.refuse("join", dmErrors.workerJoin([[], problem])));
    if (join.length === 0) throw dmErrors.workerJoin([[], "`join` is required: the addresses of the masters"]);
    const name = shape.name === "" ? advertise : shape.name;
    return {
      name,
      workerAddr,
      advertiseAddr: advertise,
      join,
      keepaliveTtlSeconds: shape["keepalive-ttl"],
      relayKeepaliveTtlSeconds: shape["relay-keepalive-ttl"],
      relayDir: shape["relay-dir"],
      redactInfoLog: shape["redact-info-log"],
      log: logConfig(shape),
      tls: tlsPaths(shape, at, dmErrors.workerTls),
      isTrustedNetwork: shape["trusted-network"],
      toml: stringifyToml({ ...shape, name, "advertise-addr": advertise }),
    };
  });
}

interface AtKey {
  /** `dm-master.toml:7: ssl-ca`, or the key alone when it is not the file's. */
  nameOf(key: string): string;
  /** Prefixes a problem with the key's location. */
  refuse(key: string, error: CodedError): CodedError;
}

function launch<T extends TSchema, C>(
  flags: readonly FlagDefinition[],
  schema: T,
  argv: readonly string[],
  context: LaunchContext,
  unknownKeysText: string,
  finish: (shape: Static<T>, at: AtKey) => C,
): Launch<C> {
  let parsed: ReturnType<typeof parseFlags>;
  try {
    parsed = parseFlags(flags, argv);
  } catch (error) {
    if (error instanceof FlagError) return { kind: "refuse", message: error.message };
    throw error;
  }
  const { values, rest } = parsed;
  if (values.get("V") === true) return { kind: "print", what: "version" };
  if (values.get("help") === true || values.get("h") === true) return { kind: "print", what: "help" };
  if (values.get("print-sample-config") === true) return { kind: "print", what: "sample" };
  if (rest.length > 0) return { kind: "refuse", message: `'${rest[0]}' is an invalid flag` };
  const file = values.get("config");
  const given = new Map(
    [...values].filter(([name]) => name !== "config").map(([name, value]) => [name === "L" ? "log-level" : name, value]),
  );
  try {
    const document = typeof file === "string" && file !== "" ? openFile(file, context) : null;
    const fromFile = document === null ? {} : (readDocument(schema, document) as object);
    const shape = checkShape(schema, { ...fromFile, ...Object.fromEntries(given) }, "command line");
    const nameOf = (key: string) => {
      const line = given.has(key) || document === null ? undefined : lineOfPath(document, key);
      return line === undefined ? key : `${document?.file}:${line}: ${key}`;
    };
    const at: AtKey = { nameOf, refuse: (key, wrong) => (nameOf(key) === key ? wrong : wrong.with({ annotate: nameOf(key) })) };
    return { kind: "run", config: finish(shape, at) };
  } catch (error) {
    if (isCodedError(error)) return { kind: "refuse", message: error.message };
    if (!(error instanceof ConfigError)) throw error;
    if (error.problems[0]?.kind === "encoding") return { kind: "refuse", message: dmErrors.configMissingFile([error.message]).message };
    const unknown = error.problems.filter(({ kind }) => kind === "unknown-key").map(({ path }) => path);
    const what = unknown.length > 0 ? `${unknownKeysText}: ${unknown.join(", ")}` : "invalid configuration";
    return { kind: "refuse", message: `${what}: ${error.message}` };
  }
}

function openFile(path: string, context: LaunchContext): ConfigDocument {
  let text: string;
  try {
    text = context.readFile(path);
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    throw new ConfigError([{ file: path, path: "", kind: "syntax", message: `cannot be read: ${causeText(error)}` }]);
  }
  return openToml(text, path);
}

function logConfig(shape: { "log-level": LogLevel; "log-file": string; "log-format": "text" | "json" }): LogConfig {
  return { level: shape["log-level"], file: shape["log-file"], format: shape["log-format"] };
}

function listOf(text: string): readonly string[] {
  return text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
}

/** Addresses of masters: without a host they are on this machine. */
function endpointsOf(text: string, refuse: (problem: string) => Error): readonly string[] {
  return listOf(text).map((value) => taken(() => takeAddress({ value }), refuse));
}

function taken<T>(take: () => T, refuse: (problem: string) => Error): T {
  try {
    return take();
  } catch (error) {
    throw error instanceof ValueRefusal ? refuse(error.message) : error;
  }
}

function tlsPaths(
  shape: Pick<Static<typeof workerShape>, "ssl-ca" | "ssl-cert" | "ssl-key" | "cert-allowed-cn" | "tls-transition">,
  at: AtKey,
  error: DefinedError<[string]>,
): TlsPaths | null {
  const set = [shape["ssl-ca"], shape["ssl-cert"], shape["ssl-key"]].filter((path) => path !== "").length;
  const transition = shape["tls-transition"];
  if (set === 0 && shape["cert-allowed-cn"].length > 0)
    throw at.refuse("cert-allowed-cn", error(["`cert-allowed-cn` needs `ssl-ca`, `ssl-cert` and `ssl-key`"]));
  if (set === 0 && transition === "off") return null;
  const first = (["ssl-ca", "ssl-cert", "ssl-key"] as const).find((key) => shape[key] !== "") ?? "tls-transition";
  if (set < 3) throw at.refuse(first, error(["`ssl-ca`, `ssl-cert` and `ssl-key` must be given together"]));
  return {
    ca: shape["ssl-ca"],
    cert: shape["ssl-cert"],
    key: shape["ssl-key"],
    names: { ca: at.nameOf("ssl-ca"), cert: at.nameOf("ssl-cert"), key: at.nameOf("ssl-key") },
    certAllowedCn: shape["cert-allowed-cn"],
    transition,
  };
}

/** Throws 20002 with the key whose file cannot be read. */
export function readTls(paths: TlsPaths | null, readFile: (path: string) => string): ServerTls | null {
  try {
    return paths === null ? null : readTlsFiles(paths, readFile);
  } catch (error) {
    if (error instanceof ConfigError) throw dmErrors.configMissingFile([error.message]);
    throw error;
  }
}

function isHostPort(address: string): boolean {
  const match = /^(\[[^\]]*\]|[^:]*):(\d{1,5})$/.exec(address);
  return match !== null && Number(match[2]) <= 65_535;
}

/** Others can connect to it: a host that is not "every interface", and a port. */
function isReachable(address: string): boolean {
  return isHostPort(address) && !/^(|0\.0\.0\.0|\[::\]):/.test(address);
}

function withScheme(urls: string, isTls: boolean): string {
  return listOf(urls)
    .map((url) => (/^[a-z]+:\/\//.test(url) ? url : `${isTls ? "https" : "http"}://${url}`).replace(/:\/\/(?=:)/, "://127.0.0.1"))
    .join(",");
}

export const sampleMasterToml = `# dm-master.toml: flags of the same names win over this file.
name = "dm-master-1"
master-addr = "127.0.0.1:8261"
# The address that others use, when it is not the one to listen on.
# advertise-addr = "10.0.0.1:8261"
data-dir = "default.dm-master-1"

# Several masters: the addresses for each other, and the members of a new cluster.
# peer-urls = "http://10.0.0.1:8291"
# initial-cluster = "dm-master-1=http://10.0.0.1:8291,dm-master-2=http://10.0.0.2:8291,dm-master-3=http://10.0.0.3:8291"

log-level = "info"
# log-file = "dm-master.log"
# openapi = true
# secret-key-path = "/path/to/key"
`;

export const sampleWorkerToml = `# dm-worker.toml: flags of the same names win over this file.
name = "dm-worker-1"
worker-addr = "127.0.0.1:8262"
# advertise-addr = "10.0.0.2:8262"
join = "127.0.0.1:8261"

log-level = "info"
# log-file = "dm-worker.log"
keepalive-ttl = 60
`;

export const sampleSourceYaml = `# source.yaml: one MySQL or MariaDB server to migrate from.
source-id: "mysql-replica-01"
enable-gtid: false
enable-relay: false
from:
  host: "127.0.0.1"
  port: 3306
  user: "root"
  password: ""          # plain, or made with \`dmctl encrypt\`
checker:
  check-enable: true
  backoff-rollback: 5m
  backoff-max: 5m
`;
