/**
 * The configuration of a store: defaults, then the file, then flags. Keys are TiKV's. A harmless key that has no effect here warns; an
 * unknown key, a bad value, or one that asks for what this store cannot promise, ends the start.
 */

import { parseArgs } from "node:util";
import { ConfigError, isCodedError, type LogLevel, readTlsFiles, type ServerLog, type TlsFilePaths, takeAddress } from "@skein/base";
import type { ServerTls } from "@skein/rpc";
import { storeErrors } from "../errors.ts";
import { readConfigFile, valueOf } from "./config-file.ts";
import { type Key, keys, kibibyte, mebibyte, type Value } from "./options.ts";

export interface ServerConfig {
  readonly addr: string;
  readonly advertiseAddr: string;
  readonly statusAddr: string;
  readonly advertiseStatusAddr: string;
  readonly labels: readonly { readonly key: string; readonly value: string }[];
  readonly dataDir: string;
  readonly enableTtl: boolean;
  readonly pdEndpoints: readonly string[];
  /** The level may be changed while the store runs. */
  readonly log: ServerLog & { level: LogLevel };
  readonly tls: (TlsFilePaths & { readonly allowedCommonNames: readonly string[] }) | null;
  readonly capacityBytes: number;
  /** All values by their dotted keys. */
  readonly values: ReadonlyMap<string, Value>;
  readonly warnings: readonly string[];
  integer(key: string): number;
  flag(key: string): boolean;
}

/** What a launcher should do: run, or print and exit. */
export type Launch =
  | { readonly kind: "run"; readonly config: ServerConfig }
  | { readonly kind: "print"; readonly text: string }
  /** On standard error; exit code 1. */
  | { readonly kind: "refuse"; readonly text: string };

const options = {
  version: { type: "boolean", short: "V" },
  help: { type: "boolean", short: "h" },
  "config-check": { type: "boolean" },
  "print-sample-config": { type: "boolean" },
  config: { type: "string", short: "C" },
  addr: { type: "string", short: "A" },
  "advertise-addr": { type: "string" },
  "status-addr": { type: "string" },
  "advertise-status-addr": { type: "string" },
  "log-level": { type: "string", short: "L" },
  "log-file": { type: "string", short: "f" },
  "data-dir": { type: "string", short: "s" },
  capacity: { type: "string" },
  pd: { type: "string", multiple: true },
  "pd-endpoints": { type: "string", multiple: true },
  labels: { type: "string", multiple: true },
  "tls-transition": { type: "string" },
  "trusted-network": { type: "boolean" },
} as const;

export const helpText = `tikv-server: stores and replicates key-value data

Usage:
  tikv-server [flags]

Flags:
  -A, --addr <host:port>                 address to listen on (default 127.0.0.1:20160)
      --advertise-addr <host:port>       address to advertise (default: --addr)
      --status-addr <host:port>          address of the status pages; "" for none (default 127.0.0.1:20180)
      --advertise-status-addr <host:port>
      --pd, --pd-endpoints <list>        comma-separated addresses of placement drivers
  -s, --data-dir <path>                  data folder, one per store (default ./)
      --labels <k=v,…>                   location of the store: zone=east,host=h1
      --capacity <size>                  disk space to use; 0 means the whole disk
      --tls-transition <step>            while a cluster switches TLS on or off: allow, prefer or off
      --trusted-network                  without TLS, serve callers on other machines too
  -C, --config <path>                    configuration file (TOML); flags override it
      --config-check                     check the configuration and exit
      --print-sample-config              print all options with an effect, and their defaults, and exit
  -L, --log-level <level>                debug, info, warn, error, fatal (default info)
  -f, --log-file <path>                  log to a file instead of standard error
  -V, --version                          print the version and exit
  -h, --help                             print this help and exit

Examples:
  tikv-server --pd 127.0.0.1:2379 --data-dir /tmp/tikv-1
  tikv-server --config tikv.toml --config-check
`;

export interface LaunchContext {
  readonly versionText: string;
  /** Throws when the file cannot be read. */
  readonly readFile: (path: string) => string;
}

export function launch(argv: readonly string[], context: LaunchContext): Launch {
  try {
    const { values: flags, positionals } = parseArgs({ args: [...argv], options, strict: true, allowPositionals: true });
    if (flags.help === true) return { kind: "print", text: helpText };
    if (flags.version === true) return { kind: "print", text: context.versionText };
    if (flags["print-sample-config"] === true) return { kind: "print", text: sampleConfig() };
    if (positionals[0] !== undefined) return { kind: "refuse", text: `unexpected argument '${positionals[0]}'; see tikv-server --help\n` };
    const config = loadConfig(flags, context.readFile);
    if (flags["config-check"] !== true) return { kind: "run", config };
    const lines = [...config.warnings.map((warning) => `warning: ${warning}\n`), "config check successful\n"];
    return { kind: "print", text: lines.join("") };
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    // Node's message about flags ends with advice that does not help here
    return { kind: "refuse", text: `${isCodedError(error) ? text : `${text.split(". ", 1)[0]}; see tikv-server --help`}\n` };
  }
}

type Flags = ReturnType<typeof parseArgs<{ options: typeof options }>>["values"];

/** Throws `storeErrors.badConfig`. */
export function loadConfig(flags: Flags, readFile: (path: string) => string): ServerConfig {
  const values = new Map<string, Value>(Object.entries(keys).map(([key, { value }]) => [key, value]));
  const places = new Map<string, string>();
  let warnings: readonly string[] = [];
  if (flags.config !== undefined) {
    const file = readConfigFile(flags.config, readFile);
    for (const [key, value] of file.values) values.set(key, value);
    for (const [key, place] of file.places) places.set(key, place);
    warnings = file.warnings;
  }
  const override = (key: string, value: string | undefined, what: string) => {
    if (value === undefined) return;
    values.set(key, valueOf(keys[key] as Key, { value, typed: value }, what, "command line"));
    places.set(key, "command line");
  };
  override("server.addr", flags.addr, "--addr");
  override("server.advertise-addr", flags["advertise-addr"], "--advertise-addr");
  override("server.status-addr", flags["status-addr"], "--status-addr");
  override("server.advertise-status-addr", flags["advertise-status-addr"], "--advertise-status-addr");
  override("storage.data-dir", flags["data-dir"], "--data-dir");
  override("log.level", flags["log-level"], "--log-level");
  override("log.file.filename", flags["log-file"], "--log-file");
  override("security.tls-transition", flags["tls-transition"], "--tls-transition");
  override("security.trusted-network", flags["trusted-network"]?.toString(), "--trusted-network");
  override("raftstore.capacity", flags.capacity, "--capacity");
  const endpoints = [...(flags.pd ?? []), ...(flags["pd-endpoints"] ?? [])];
  if (endpoints.length > 0) override("pd.endpoints", endpoints.join(","), "--pd-endpoints");
  if (flags.labels !== undefined) override("server.labels", flags.labels.join(","), "--labels");
  return finish(values, places, flags.config ?? "configuration", warnings);
}

const address = /^(\[[0-9A-Fa-f:.]+\]|[^:\s]+):(\d{1,5})$/;

export function splitAddress(source: string): { readonly host: string; readonly port: number } | null {
  const match = address.exec(source);
  const port = Number(match?.[2]);
  if (match === null || port > 65_535) return null;
  return { host: (match[1] as string).replace(/^\[|\]$/g, ""), port };
}

const anyHost = new Set(["0.0.0.0", "::"]);

function finish(
  values: Map<string, Value>,
  places: ReadonlyMap<string, string>,
  source: string,
  warnings: readonly string[],
): ServerConfig {
  const get = (key: string) => values.get(key) as string;
  const integer = (key: string) => values.get(key) as number;
  const flag = (key: string) => values.get(key) as boolean;
  /** `other` is the conflicting key, if that is the one set in the file. */
  const refuse = (key: string, why: string, other = ""): never => {
    throw storeErrors.badConfig([places.get(key) ?? places.get(other) ?? source, key, why]);
  };
  const addressOf = (key: string, value: string): string => {
    try {
      return takeAddress({ value });
    } catch (error) {
      return refuse(key, (error as Error).message);
    }
  };
  const checked = (key: string, isAdvertised: boolean, fallback: string): string => {
    if (isAdvertised && get(key).trim().startsWith(":")) refuse(key, `${JSON.stringify(get(key))} has no host that others can reach`);
    const value = addressOf(key, get(key)) || fallback;
    const parts = splitAddress(value);
    if (parts === null) return refuse(key, `${JSON.stringify(value)} is not host:port`);
    if (isAdvertised && anyHost.has(parts.host)) refuse(key, `${JSON.stringify(value)} is not an address that others can reach`);
    return value;
  };
  const addr = checked("server.addr", false, "");
  // With port 0, the actual and advertised ports are known only once the server is listening.
  const advertiseAddr = checked("server.advertise-addr", true, addr);
  const hasStatus = get("server.status-addr") !== "";
  const statusAddr = hasStatus ? checked("server.status-addr", false, "") : "";
  const advertiseStatusAddr = hasStatus ? checked("server.advertise-status-addr", false, statusAddr) : "";
  if (hasStatus && statusAddr === addr && !addr.endsWith(":0")) refuse("server.status-addr", "is the same as server.addr");
  if (integer("storage.api-version") !== 1) refuse("storage.api-version", "2 is not supported; this store uses API V1");
  if (get("storage.engine") !== "raft-kv")
    refuse("storage.engine", `${JSON.stringify(get("storage.engine"))} is not supported; use raft-kv`);
  const electionTicks = integer("raftstore.raft-election-timeout-ticks");
  if (electionTicks <= integer("raftstore.raft-heartbeat-ticks"))
    refuse("raftstore.raft-election-timeout-ticks", "must be greater than raft-heartbeat-ticks", "raftstore.raft-heartbeat-ticks");
  const tickMs = integer("raftstore.raft-base-tick-interval");
  const leaseMax = (electionTicks - 1) * tickMs;
  if (integer("raftstore.raft-store-max-leader-lease") > leaseMax) {
    // The default is right for the default ticks only.
    if (integer("raftstore.raft-store-max-leader-lease") !== 9000)
      refuse("raftstore.raft-store-max-leader-lease", `must not exceed the election timeout minus one tick, ${leaseMax}ms`);
    values.set("raftstore.raft-store-max-leader-lease", leaseMax);
  }
  const storeLeaseMs = integer("raftstore.store-liveness-lease");
  if (storeLeaseMs > 0 && storeLeaseMs < 500) refuse("raftstore.store-liveness-lease", 'must be at least "500ms", or "0s" to turn it off');
  const splitBytes = integer("coprocessor.region-split-size");
  const maxBytes = integer("coprocessor.region-max-size");
  if (maxBytes === 0) values.set("coprocessor.region-max-size", Math.floor(splitBytes * 1.5));
  else if (maxBytes < splitBytes)
    refuse("coprocessor.region-max-size", "must not be less than region-split-size", "coprocessor.region-split-size");
  const splitKeys = integer("coprocessor.region-split-keys");
  const maxKeys = integer("coprocessor.region-max-keys");
  if (maxKeys === 0) values.set("coprocessor.region-max-keys", Math.ceil(splitKeys * 1.5));
  else if (maxKeys < splitKeys)
    refuse("coprocessor.region-max-keys", "must not be less than region-split-keys", "coprocessor.region-split-keys");
  const format = get("log.format") === "json" ? "json" : "text";
  const endpoints = (values.get("pd.endpoints") as readonly string[]).map((each) => addressOf("pd.endpoints", each));
  if (endpoints.length === 0) refuse("pd.endpoints", "is empty: name at least one placement driver");
  const tls = { ca: get("security.ca-path"), cert: get("security.cert-path"), key: get("security.key-path") };
  const nameOf = (key: string) => `${places.get(key) ?? source}: ${key}`;
  const names = { ca: nameOf("security.ca-path"), cert: nameOf("security.cert-path"), key: nameOf("security.key-path") };
  const given = Object.values(tls).filter((path) => path !== "").length;
  if (given !== 0 && given !== 3) refuse("security.ca-path", "ca-path, cert-path and key-path must be set together");
  const transition = get("security.tls-transition") as TlsFilePaths["transition"];
  if (given === 0 && transition !== "off") refuse("security.tls-transition", "needs ca-path, cert-path and key-path");
  const allowedCommonNames = values.get("security.cert-allowed-cn") as readonly string[];
  if (given === 0 && allowedCommonNames.length > 0) refuse("security.cert-allowed-cn", "needs ca-path, cert-path and key-path");
  return {
    addr,
    advertiseAddr,
    statusAddr,
    advertiseStatusAddr,
    labels: Object.entries(values.get("server.labels") as Readonly<Record<string, string>>).map(([key, value]) => ({ key, value })),
    dataDir: get("storage.data-dir"),
    enableTtl: flag("storage.enable-ttl"),
    pdEndpoints: endpoints,
    log: {
      level: get("log.level") as LogLevel,
      file: get("log.file.filename"),
      format,
      bytesMax: integer("log.file.max-size") * mebibyte,
      backupsMax: integer("log.file.max-backups"),
      daysMax: integer("log.file.max-days"),
    },
    tls: given === 0 ? null : { ...tls, names, transition, allowedCommonNames },
    capacityBytes: integer("raftstore.capacity"),
    values,
    warnings,
    integer,
    flag,
  };
}

/** The settings in the file's format, for `/config`. Sizes and durations keep their units. */
export function configDocument(config: ServerConfig, changed: Readonly<Record<string, Value>> = {}): Record<string, unknown> {
  const document: Record<string, unknown> = {};
  for (const [key, given] of config.values) {
    const value = changed[key] ?? given;
    const path = key.split(".");
    let table = document;
    for (const part of path.slice(0, -1)) table = (table[part] ??= {}) as Record<string, unknown>;
    const kind = keys[key]?.kind;
    table[path.at(-1) as string] =
      kind === "size" ? sizeText(value as number) : kind === "duration" ? durationText(value as number) : value;
  }
  return document;
}

/** TOML. */
function sampleConfig(): string {
  const sections = new Map<string, string[]>();
  for (const [key, { kind, value, isIdle }] of Object.entries(keys)) {
    const at = key.lastIndexOf(".");
    if (isIdle === true || at === -1) continue;
    const lines = sections.get(key.slice(0, at)) ?? [];
    sections.set(key.slice(0, at), lines);
    const shown =
      kind === "size"
        ? JSON.stringify(sizeText(value as number))
        : kind === "duration"
          ? JSON.stringify(durationText(value as number))
          : kind === "labels"
            ? "{}"
            : JSON.stringify(value);
    lines.push(`${key.slice(at + 1)} = ${shown}`);
  }
  return [...sections].map(([name, lines]) => [`[${name}]`, ...lines, ""].join("\n")).join("\n");
}

function sizeText(bytes: number): string {
  for (const [unit, factor] of [
    ["GiB", 1024 * mebibyte],
    ["MiB", mebibyte],
    ["KiB", kibibyte],
  ] as const)
    if (bytes > 0 && bytes % factor === 0) return `${bytes / factor}${unit}`;
  return `${bytes}B`;
}

function durationText(ms: number): string {
  for (const [unit, factor] of [
    ["h", 3_600_000],
    ["m", 60_000],
    ["s", 1000],
  ] as const)
    if (ms > 0 && ms % factor === 0) return `${ms / factor}${unit}`;
  return ms === 0 ? "0s" : `${ms}ms`;
}

/** Throws `storeErrors.badConfig` with the key whose file cannot be read. */
export function readTls(tls: ServerConfig["tls"], readFile: (path: string) => string): ServerTls | null {
  try {
    return tls === null ? null : readTlsFiles(tls, readFile);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const [problem] = error.problems;
    throw storeErrors.badConfig([problem?.file ?? "", "", problem?.message ?? ""]);
  }
}
