/** The keys of pd-server's configuration file, with their deprecated names and types. */
import {
  type ConfigDocument,
  ConfigError,
  checkKeys,
  enumerations,
  type Given,
  isRecord,
  lineOfPath,
  nearestWord,
  openToml,
  takeBoolean,
  takeDuration,
  takeInteger,
  takeList,
  takeNumber,
  takeSize,
  takeText,
  takeWord,
  ValueRefusal,
  type Words,
} from "@skein/base";
import { pdErrors } from "../../errors.ts";
import { schedulerDefinitions, witnessSchedulers } from "../../schedule/core/schedulers/definitions.ts";
import { type Item, type Items, propertyOf, type Section } from "./core/items.ts";
import {
  ConfigRefusal,
  defaultsOf,
  drAutoSyncForm,
  limitsOf,
  pdServerForm,
  replicationForm,
  type SectionForm,
  scheduleForm,
  schedulersOf,
} from "./core/json-form.ts";
import { unsupportedSecurityKeys } from "./security-keys.ts";

/** Keys of the process itself, with their meanings for docs/region-store/keys.md. */
export const processKeys: Readonly<Record<string, string>> = {
  name: "the name of this member",
  "data-dir": "the folder for metadata and regions",
  "client-urls": "the URLs to listen on for gRPC and HTTP",
  "advertise-client-urls": "the URLs that clients connect to; by default `client-urls`",
  "peer-urls": "the URLs to listen on for other members",
  "advertise-peer-urls": "the URLs that other members connect to; by default `peer-urls`",
  "initial-cluster": "the members of a new cluster, as `name=peer URL,…`; by default this one alone",
  "initial-cluster-state": "`new` or `existing`, for etcd",
  "initial-cluster-token": "the name by which etcd tells new clusters apart",
  join: "the client URLs of a running cluster to join",
  "force-new-cluster": "starts a cluster of one member from this member's data",
  lease: "seconds of the leader's lease, and so about how long there are no timestamps after it fails",
  "tso-save-interval": "how far ahead the limit of timestamps is saved; by default `lease`",
  "tso-update-physical-interval": "how often the time in timestamps advances",
  "cluster-version": "stores of an incompatible version are refused; it rises with the oldest store",
  "quota-backend-bytes": "the largest size of etcd's database",
  "auto-compaction-mode": "how etcd discards its history: `periodic` or `revision`",
  "auto-compaction-retention-v2": "how much history etcd keeps",
  "tick-interval": "the time between etcd's heartbeats",
  "election-interval": "etcd's election timeout",
  "max-request-bytes": "the largest write to the metadata",
  "log.level": "the lowest level that is logged",
  "log.format": "the format of log lines",
  "log.file.filename": "the log file; empty for standard error",
  "log.file.max-size": "MiB at which the log file is rotated; 512 by default",
  "log.file.max-days": "days after which rotated logs are deleted; 0 for no limit",
  "log.file.max-backups": "rotated logs that are kept; 0 for no limit",
  "security.cacert-path": "the CA certificates for mutual [TLS](../security.md), on the client and the peer port",
  "security.cert-path": "this member's certificate",
  "security.key-path": "its private key",
  "security.cert-allowed-cn": "the common names that may connect; empty for all",
  "security.tls-transition": "the step of a switch to or from TLS: `allow`, `prefer` or `off`",
  "security.trusted-network": "without TLS, serves callers on other machines too",
  "replication-mode.replication-mode": "`majority`, or `dr-auto-sync` for [two data centres](two-data-centres.md)",
};
/** Upstream PD's keys and sections that have no effect here. */
const harmless = `enable-grpc-gateway max-concurrent-tso-proxy-streamings tso-proxy-recv-from-client-timeout enable-prevote
  namespace-classifier log.disable-timestamp log.file.log-rotate log.file.compression log.development log.disable-caller
  log.disable-stacktrace log.disable-error-verbose log.sampling log.error-output-path log.timeout metric.job metric.interval
  security.encryption.data-key-rotation-period dashboard keyspace controller micro-service schedule.disable-raft-learner
  schedule.disable-namespace-relocation schedule.store-limit-mode schedule.patrol-region-worker-count
  schedule.enable-heartbeat-breakdown-metrics schedule.enable-heartbeat-concurrent-runner pd-server.trace-region-flow`.split(/\s+/);
const unsupported = {
  ...unsupportedSecurityKeys,
  "enable-local-tso": { off: false },
  "metric.address": { off: "", advice: "let Prometheus read /metrics on the client port" },
};
/** Tables with user-defined keys. */
const openTables = ["labels", "label-property", "schedule.store-limit"];
export const sections: readonly (readonly [string, SectionForm])[] = [
  ["schedule", scheduleForm],
  ["replication", replicationForm],
  ["pd-server", pdServerForm],
  ["replication-mode.dr-auto-sync", drAutoSyncForm],
];
const currentKeys = [
  ...Object.keys(processKeys),
  "auto-compaction-retention",
  ...openTables,
  ...sections.flatMap(([section, form]) => Object.keys(form.items).map((key) => `${section}.${key}`)),
];

/** Current name → its deprecated upstream name. */
const oldNames: Readonly<Record<string, string>> = {
  "log.level": "log-level",
  "log.file.filename": "log-file",
  "schedule.schedulers-v2": "schedule.schedulers",
};
/** Today's name → one that says the opposite. */
const opposites: Readonly<Record<string, string>> = Object.fromEntries(
  ["remove-down-replica", "replace-offline-replica", "make-up-replica", "remove-extra-replica", "location-replacement"].map((what) => [
    `schedule.enable-${what}`,
    `schedule.disable-${what}`,
  ]),
);
const known = [...currentKeys, ...Object.values(oldNames), ...Object.values(opposites)];
/** Advice for removed keys that have no replacement in the file. */
const instead: Readonly<Record<string, string>> = {
  "schedule.store-balance-rate": "has no effect; set it with `pd-ctl store limit all <rate>`",
  "replication-mode.dr-auto-sync.wait-sync-timeout": "is ignored and can be removed; wait-store-timeout sets how long writes wait",
  "replication-mode.dr-auto-sync.wait-async-timeout": "is ignored and can be removed; wait-store-timeout sets how long writes wait",
};

const itemWords: Readonly<Record<string, Words>> = {
  "leader-schedule-policy": { words: ["count", "size"] },
  "region-score-formula-version": { words: ["v1", "v2"] },
  "store-limit-version": { words: ["v1", "v2"] },
  "key-type": { words: ["table", "raw", "txn"] },
};
/** For these keys, 0 and "" select the default. For other limits, 0 means none. */
const zeroIsDefault: ReadonlySet<string> = new Set([
  "split-merge-interval",
  "switch-witness-interval",
  "patrol-region-interval",
  "max-store-down-time",
  "max-store-preparing-time",
  "hot-regions-write-interval",
  "low-space-ratio",
  "high-space-ratio",
  "max-replicas",
  "max-gap-reset-ts",
  "wait-store-timeout",
]);

export class PdFile {
  readonly #document: ConfigDocument;
  /** The file's keys that upstream PD has removed. */
  readonly undefinedItems: readonly string[];
  /** A sentence for each key that is ignored. */
  readonly hints: readonly string[];

  /** Throws a `ConfigError` for the keys that are refused. */
  constructor(document: ConfigDocument) {
    this.#document = document;
    const ignored = checkKeys(document, { known, harmless: [...harmless, ...Object.keys(instead)], unsupported });
    this.undefinedItems = ignored.filter((key) => key in instead);
    this.hints = ignored.map((key) => `${this.placeOf(key.replace(/^\[|\]$/g, ""))}: ${key}: ${instead[key] ?? "has no effect"}`);
  }

  /** The location of the first of these keys in the file: `pd.toml:3`. */
  placeOf(...keys: readonly string[]): string {
    const line = keys.map((key) => lineOfPath(this.#document, key)).find((each) => each !== undefined);
    return line === undefined ? this.#document.file : `${this.#document.file}:${line}`;
  }

  refuse(key: string, why: string): never {
    throw pdErrors.invalidConfig([`${this.placeOf(key)}: ${key}: ${why}`]);
  }

  /** Undefined if the key is missing or empty. */
  text(key: string): string | undefined {
    return this.#take(key, takeText)?.trim() || undefined;
  }
  integer(key: string, min = 0): number | undefined {
    return this.#take(key, (given) => takeInteger(given, { min })) || undefined;
  }
  flag(key: string): boolean | undefined {
    return this.#take(key, takeBoolean);
  }
  durationMs(key: string): number | undefined {
    return this.#take(key, takeDuration) || undefined;
  }
  sizeBytes(key: string): number | undefined {
    return this.#take(key, takeSize) || undefined;
  }
  list(key: string): readonly string[] | undefined {
    return this.#take(key, takeList);
  }
  word<W extends string>(key: string, words: Words<W>): W | undefined {
    return this.text(key) === undefined ? undefined : this.#take(key, (given) => takeWord(given, words));
  }

  /** A table of strings with user-defined keys. */
  texts(key: string): Readonly<Record<string, string>> {
    const table = this.#valueOf(key) ?? {};
    if (!isRecord(table)) return this.refuse(key, "is not a table");
    return Object.fromEntries(Object.keys(table).map((name) => [name, this.#take(`${key}.${name}`, takeText) ?? ""]));
  }

  /** The labels of `[[label-property.reject-leader]]`. */
  labelProperties(): Readonly<Record<string, readonly { readonly key: string; readonly value: string }[]>> {
    const table = this.#valueOf("label-property") ?? {};
    const isLabel = (each: unknown) => isRecord(each) && typeof each["key"] === "string" && typeof each["value"] === "string";
    if (!isRecord(table)) return this.refuse("label-property", "is not a table");
    for (const [type, labels] of Object.entries(table))
      if (!Array.isArray(labels) || !labels.every(isLabel))
        this.refuse(`label-property.${type}`, "is not a list of tables with a key and a value");
    return table as ReturnType<PdFile["labelProperties"]>;
  }

  section<I extends Items>(name: string, form: SectionForm<I>): Section<I> {
    const next: Record<string, unknown> = { ...(defaultsOf(form) as Readonly<Record<string, unknown>>) };
    const table = this.#valueOf(name);
    if (table !== undefined && !isRecord(table)) return this.refuse(name, "is not a table");
    for (const [key, item] of Object.entries(form.items)) {
      const value = this.#item(`${name}.${key}`, key, item);
      if (value !== undefined) next[propertyOf(key, item.type)] = value;
    }
    return Object.freeze(next) as unknown as Section<I>;
  }

  #item(path: string, key: string, item: Item): unknown {
    const value = this.#itemValue(path, key, item);
    return (value === 0 || value === "") && zeroIsDefault.has(key) ? undefined : value;
  }

  #itemValue(path: string, key: string, item: Item): unknown {
    switch (item.type) {
      case "u64":
        return this.#take(path, (given) => takeInteger(given, { min: 0 }));
      case "int":
        return this.#take(path, takeInteger);
      case "float":
        return this.#take(path, takeNumber);
      case "bool":
      case "jsonBool":
        return this.#take(path, takeBoolean);
      case "duration":
        return this.#take(path, takeDuration);
      case "text": {
        const words = itemWords[key];
        return words === undefined ? this.#take(path, takeText)?.trim() : this.word(path, words);
      }
      case "list":
        return this.#take(path, takeList);
      case "storeLimits": {
        const value = this.#valueOf(path);
        return value === undefined ? undefined : this.#storeLimits(path, value);
      }
      case "schedulers": {
        const value = this.#valueOf(path);
        if (value === undefined) return undefined;
        const entries = schedulersOf(value) ?? this.refuse(path, "is not a list of tables with a type and args");
        for (const [index, { type }] of entries.entries()) this.#checkScheduler(index, type);
        const types = new Set(entries.map(({ type }) => type));
        return [...entries, ...(item as Item<"schedulers">).default.filter(({ type }) => !types.has(type))];
      }
      case "payload":
        return undefined;
    }
  }

  #storeLimits(path: string, value: unknown): unknown {
    for (const [id, rates] of Object.entries(isRecord(value) ? value : {})) {
      if (!isRecord(rates)) continue;
      if (!/^\d+$/.test(id)) this.refuse(`${path}.${id}`, "is not the id of a store; for all stores use `pd-ctl store limit all <rate>`");
      for (const name of Object.keys(rates)) {
        const key = `${path}.${id}.${name}`;
        if (name !== "add-peer" && name !== "remove-peer") this.refuse(key, "unknown key; a store's limits are add-peer and remove-peer");
        this.#take(key, (given) => takeNumber(given, { min: 0 }));
      }
    }
    return limitsOf(value) ?? this.refuse(path, "is not a table of stores with add-peer and remove-peer");
  }

  /** Other unknown types may be those of another version of upstream PD, and are ignored with a warning in the log. */
  #checkScheduler(index: number, type: string): void {
    const meant = nearestWord(
      type,
      schedulerDefinitions.map((each) => each.type),
    );
    if (meant === null || meant === type || witnessSchedulers.some(({ name }) => name.startsWith(type))) return;
    const place = this.placeOf(...["schedulers-v2", "schedulers"].map((name) => `schedule.${name}[${index}].type`));
    throw pdErrors.invalidConfig([`${place}: unknown scheduler type ${JSON.stringify(type)}; do you mean ${meant}?`]);
  }

  #take<T>(key: string, take: (given: Given) => T): T | undefined {
    const opposite = opposites[key];
    const old = oldNames[key];
    const own = this.#own(key, take);
    const other = opposite !== undefined ? this.#own(opposite, (given) => !takeBoolean(given) as T) : old && this.#own(old, take);
    if (own === undefined || own === "") return other === undefined || other === "" ? own : other;
    if (other !== undefined && other !== "" && JSON.stringify(own) !== JSON.stringify(other))
      this.refuse((opposite ?? old) as string, `contradicts ${key}, its current name, at ${this.placeOf(key)}: keep that one`);
    return own;
  }

  #own<T>(key: string, take: (given: Given) => T): T | undefined {
    const value = at(this.#document.value, key);
    if (value === undefined) return undefined;
    try {
      return take({ value, typed: this.#document.placeOf(key)?.typed });
    } catch (error) {
      if (error instanceof ValueRefusal) return this.refuse(key, error.message);
      throw error;
    }
  }

  #valueOf(key: string): unknown {
    return at(this.#document.value, key) ?? (oldNames[key] === undefined ? undefined : at(this.#document.value, oldNames[key]));
  }
}

function at(table: unknown, path: string): unknown {
  return path.split(".").reduce<unknown>((value, part) => (isRecord(value) && Object.hasOwn(value, part) ? value[part] : undefined), table);
}

/** The words that these keys may have. */
export const fileWords = {
  logLevel: enumerations.logLevel,
  logFormat: enumerations.logFormat,
  tlsTransition: enumerations.tlsTransition,
  clusterState: enumerations.clusterState,
  compactionMode: enumerations.compactionMode,
  replicationMode: { words: ["majority", "dr-auto-sync"], also: { dr_auto_sync: "dr-auto-sync" } },
} as const satisfies Readonly<Record<string, Words>>;

/** Throws `ConfigError`, or a coded refusal. */
export function openPdFile(path: string, readFile: (path: string) => string): PdFile {
  if (path === "") return new PdFile({ file: "", value: {}, placeOf: () => undefined });
  let text: string;
  try {
    text = readFile(path);
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    throw pdErrors.invalidConfig([`open ${path}: no such file or directory`], error);
  }
  return new PdFile(openToml(text, path));
}

/** Adds the location of the first item named in a conflict between items. */
export function withPlace(refusal: ConfigRefusal, file: PdFile, source: string): ConfigRefusal {
  if (source === "") return refusal;
  const labels = "replication.location-labels";
  if (refusal.message.includes(" does not match format "))
    return new ConfigRefusal(`${file.placeOf(labels)}: ${labels}: ${refusal.message}`);
  const [name = ""] = refusal.message.split(" ");
  return new ConfigRefusal(`${file.placeOf(...sections.map(([section]) => `${section}.${name}`))}: ${refusal.message}`);
}
