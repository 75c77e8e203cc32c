import { decodeText } from "@skein/base";
import { describe, expect, test } from "vitest";
import { type Launch, launchPd, type PdConfig } from "./process-config.ts";

const launch = (argv: readonly string[], file = ""): Launch => launchPd(argv, { hostname: "h", cwd: "/work", readFile: () => file });
const run = (argv: readonly string[], file = ""): PdConfig => {
  const launched = launch(["-config", "pd.toml", ...argv], file);
  if (launched.kind !== "run") throw new Error(JSON.stringify(launched));
  return launched.config;
};

test("defaults", () => {
  expect(run([])).toMatchObject({
    name: "pd-h",
    dataDir: "default.pd-h",
    clientUrls: ["http://127.0.0.1:2379"],
    advertisePeerUrls: ["http://127.0.0.1:2380"],
    initialCluster: "pd-h=http://127.0.0.1:2380",
    leaseS: 5,
    tsoSaveIntervalMs: 5000,
    undefinedItems: [],
  });
});

test("a file for two data centres: nested labels, the mode, and a removed item", () => {
  const config = run(
    [],
    `[replication]
location-labels = ["zone", "rack", "host"]
[replication-mode]
replication-mode = "dr-auto-sync"
[replication-mode.dr-auto-sync]
label-key = "zone"
primary = "east"
dr = "west"
primary-replicas = 2
dr-replicas = 1
wait-store-timeout = "1m"
wait-sync-timeout = "1m"
pause-region-split = true
`,
  );
  expect(config.dynamic.replication.locationLabels).toEqual(["zone", "rack", "host"]);
  expect(config.dynamic.replicationMode).toMatchObject({
    mode: "dr-auto-sync",
    drAutoSync: { labelKey: "zone", primaryReplicas: 2, waitStoreTimeoutMs: 60_000, pauseRegionSplit: true },
  });
  expect(config.undefinedItems).toEqual(["replication-mode.dr-auto-sync.wait-sync-timeout"]);
  expect(config.hints).toEqual([expect.stringContaining("wait-sync-timeout: is ignored and can be removed")]);
});

test("modes: every spelling is accepted, unknown modes are refused", () => {
  const mode = (text: string) => run([], `[replication-mode]\nreplication-mode = "${text}"`).dynamic.replicationMode.mode;
  expect(["DR_AUTO_SYNC", "dr-auto-sync", "Majority"].map(mode)).toEqual(["dr-auto-sync", "dr-auto-sync", "majority"]);
  expect(() => mode("bogus")).toThrow("is not one of majority, dr-auto-sync");
});

describe("what is refused, in one line", () => {
  test.each([
    [
      '[schedule]\nmax-store-down-time = "bogus"',
      'pd.toml:2: schedule.max-store-down-time: "bogus" is not a duration such as 10s or 1m30s',
    ],
    ['[schedule]\nleader-schedule-limit = "x"', 'pd.toml:2: schedule.leader-schedule-limit: "x" is not a whole number'],
    ["[schedule]\nlow-space-ratio = 1.5", "pd.toml:2: low-space-ratio should between 0 and 1"],
    [
      '[replication]\nlocation-labels = ["zone"]\nisolation-level = "rack"',
      "pd.toml:3: isolation-level must be one of location-labels or empty",
    ],
    ["[log]\nlevel = 'loud'", 'pd.toml:2: log.level: "loud" is not one of debug, info, warn, error, fatal'],
    ["[replication]\nmax-replica = 5", "pd.toml:2: replication.max-replica: unknown key; do you mean `replication.max-replicas`?"],
    ["[security]\nallowed = []", "pd.toml:2: security.allowed: unknown key; remove it"],
    ["[security]\ncert-allowed-cn = ['a']", "pd.toml:2: security.cert-allowed-cn: needs cacert-path, cert-path and key-path"],
    ["[security.encryption]\ndata-encryption-method = 'sm4-ctr'", expect.stringContaining('"sm4-ctr" is not supported')],
    ['lease = "3"', 'pd.toml:1: lease: "3" is text; write 3'],
    ['[schedule]\n[replication]\nmax-replicas = "3"', 'pd.toml:3: replication.max-replicas: "3" is text; write 3'],
    ["lease = 3\nlease = 4", expect.stringMatching(/^pd\.toml:2: /)],
    [
      "[schedule]\ndisable-make-up-replica = true\nenable-make-up-replica = true",
      "pd.toml:2: schedule.disable-make-up-replica: contradicts schedule.enable-make-up-replica, its current name, at pd.toml:3: keep that one",
    ],
    ["advertise-client-urls = 'http://:2379'", "pd.toml:1: advertise-client-urls: http://:2379 has no host that others can reach"],
    ['[log]\nfile = "pd.log"', "pd.toml:2: log.file: is a table of keys, such as log.file.filename"],
    ["[schedule.store-limit.1]\nadd_peer = 5", expect.stringContaining("pd.toml:2: schedule.store-limit.1.add_peer: unknown key")],
    ["[schedule.store-limit.1]\nadd-peer = -5", expect.stringContaining("pd.toml:2: schedule.store-limit.1.add-peer: -5")],
    ["\n[schedule.store-limit.x]\nadd-peer = 5", expect.stringContaining("pd.toml:2: schedule.store-limit.x: is not the id of a store")],
    ['[[schedule.schedulers]]\ntype = "balance-regoin"', 'pd.toml:2: unknown scheduler type "balance-regoin"; do you mean balance-region?'],
    ['[replication]\nlocation-labels = ["a b"]', expect.stringContaining("pd.toml:2: replication.location-labels: a b does not match")],
    ['tso-save-interval = "-3s"', 'pd.toml:1: tso-save-interval: "-3s" is negative; write a duration such as 10s or 1m30s'],
    ["[schedule.store-limit]\nall = 5", "pd.toml:1: schedule.store-limit: is not a table of stores with add-peer and remove-peer"],
    [
      "client-urls = '10.0.0.1:2379'",
      "pd.toml:1: client-urls: 10.0.0.1:2379 is not a URL of the form http://host:port; write http://10.0.0.1:2379",
    ],
    ["[security]\ntls-transition = 'allow'", "security: cacert-path, cert-path and key-path must be given together"],
    ["[security]\ncacert-path = 'ca.pem'", "pd.toml:2: security: cacert-path, cert-path and key-path must be given together"],
  ])("%s", (file, message) => {
    expect(launch(["-config", "pd.toml"], file)).toEqual({ kind: "refuse", message });
    expect(launch(["-config", "pd.toml", "-config-check"], file)).toEqual({ kind: "refuse", message });
  });

  test("flags", () => {
    expect(launch(["-nosuch"])).toEqual({ kind: "refuse", message: "flag provided but not defined: -nosuch" });
    expect(launch(["-join", "http://a:1", "-initial-cluster", "m=http://b:2"])).toEqual({
      kind: "refuse",
      message: "-initial-cluster and -join can not be provided at the same time",
    });
    expect(launch(["-data-dir", "pd", "-log-file", "./pd/log/pd.log"])).toEqual({
      kind: "refuse",
      message: "log directory shouldn't be the subdirectory of data directory",
    });
    expect(launch(["-client-urls", "127.0.0.1:2379"])).toMatchObject({ kind: "refuse" });
    expect(launch(["-metrics-addr", "a:9091"])).toMatchObject({ message: expect.stringContaining("-metrics-addr is not supported") });
    expect(launch(["-V"])).toEqual({ kind: "print", what: "version" });
  });
});

test("config-check", () => {
  expect(launch(["-config", "pd.toml", "--config-check"])).toEqual({ kind: "checked", message: "config check successful" });
  expect(launch(["-config", "pd.toml", "--config-check"], "enable-local-tso = false\n[dashboard]\nenable-telemetry = false")).toEqual({
    kind: "checked",
    message: "pd.toml:2: [dashboard]: has no effect\nconfig check successful",
  });
});

test("a file in a code page is refused with a code, its line and the byte", () => {
  const readFile = (path: string) => decodeText(Buffer.from('data-dir = "größe"', "latin1"), path);
  expect(launchPd(["-config", "pd.toml"], { hostname: "h", cwd: "/", readFile })).toEqual({
    kind: "refuse",
    message: expect.stringMatching(/^\[code=63039:.* pd\.toml: the file is not valid UTF-8; /),
  });
});

test("flags win over the file", () => {
  expect(run(["--name=m", "-L", "debug"], 'name = "other"\nlease = 3\n')).toMatchObject({ name: "m", leaseS: 3, log: { level: "debug" } });
});

describe("values are taken as people write them, and as upstream PD's documents have them", () => {
  test("sizes, addresses, lists, words, days; 0 and empty values keep the default", () => {
    const config = run(
      [],
      `name = 1.10
quota-backend-bytes = "8gb"
client-urls = "http://:2379, http://10.0.0.1:2379/"
initial-cluster-state = "Existing"
lease = 0
tso-save-interval = "0s"
advertise-client-urls = ""
log-file = "pd.log"
[log]
format = "console"
level = "WARNING"
[schedule]
max-store-down-time = "1d"
patrol-region-interval = "0s"
leader-schedule-limit = 0
[replication]
location-labels = "zone, rack , host"
strictly-match-label = "yes"
max-replicas = 0
`,
    );
    expect(config).toMatchObject({
      name: "1.10",
      quotaBackendBytes: 8 * 1024 ** 3,
      clientUrls: ["http://127.0.0.1:2379", "http://10.0.0.1:2379"],
      advertiseClientUrls: ["http://127.0.0.1:2379", "http://10.0.0.1:2379"],
      initialClusterState: "existing",
      leaseS: 5,
      tsoSaveIntervalMs: 5000,
      log: { level: "warn", format: "text", file: "pd.log" },
      undefinedItems: [],
    });
    expect(config.dynamic.schedule).toMatchObject({ maxStoreDownTimeMs: 86_400_000, patrolRegionIntervalMs: 10, leaderScheduleLimit: 0 });
    expect(config.dynamic.replication).toMatchObject({
      locationLabels: ["zone", "rack", "host"],
      strictlyMatchLabel: true,
      maxReplicas: 3,
    });
  });

  test("deprecated names with inverted meaning", () => {
    const { schedule } = run([], "[schedule]\ndisable-make-up-replica = true\ndisable-remove-down-replica = false").dynamic;
    expect([schedule.enableMakeUpReplica, schedule.enableRemoveDownReplica, schedule.enableRemoveExtraReplica]).toEqual([
      false,
      true,
      true,
    ]);
    expect(
      run([], "[schedule]\ndisable-location-replacement = true\nenable-location-replacement = false").dynamic.schedule
        .enableLocationReplacement,
    ).toBe(false);
  });

  test("limits of stores, and schedulers besides those of every cluster", () => {
    const config = run(
      [],
      '[schedule.store-limit.1]\nadd-peer = 5.0\n[schedule.store-limit.4]\nadd-peer = 2\nremove-peer = 3\n[[schedule.schedulers]]\ntype = "evict-leader"\nargs = ["1"]',
    );
    expect(config.dynamic.schedule.storeLimit).toEqual({ 1: { addPeer: 5, removePeer: 15 }, 4: { addPeer: 2, removePeer: 3 } });
    expect(config.dynamic.schedule.schedulersV2.map(({ type }) => type)).toEqual([
      "evict-leader",
      "balance-region",
      "balance-leader",
      "hot-region",
    ]);
  });

  test("a key that upstream PD has removed is named with its line and what replaces it", () => {
    expect(launch(["-config", "pd.toml", "-config-check"], "\n[schedule]\nstore-balance-rate = 5")).toEqual({
      kind: "checked",
      message: [
        "Config contains undefined item: schedule.store-balance-rate",
        "pd.toml:3: schedule.store-balance-rate: has no effect; set it with `pd-ctl store limit all <rate>`",
        "config check successful",
      ].join("\n"),
    });
  });
});
