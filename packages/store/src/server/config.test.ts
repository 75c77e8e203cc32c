import { describe, expect, test } from "vitest";
import { configDocument, launch } from "./config.ts";

const run = (argv: readonly string[], files: Readonly<Record<string, string>> = {}) =>
  launch(argv, {
    versionText: "TiKV\nRelease Version: x\n",
    readFile: (path) => {
      const text = files[path];
      if (text === undefined) throw new Error("no such file");
      return text;
    },
  });
const config = (argv: readonly string[], file = "") => {
  const what = run([...argv, "--config", "tikv.toml"], { "tikv.toml": file });
  if (what.kind !== "run") throw new Error(what.text);
  return what.config;
};
const refusal = (file: string, argv: readonly string[] = []) => {
  const what = run([...argv, "--config", "tikv.toml"], { "tikv.toml": file });
  return what.kind === "refuse" ? what.text : what.kind;
};

describe("the configuration file", () => {
  test("labels, addresses, sizes and durations are taken; flags win", () => {
    const it = config(
      ["--addr", "127.0.0.1:1", "--pd", "a:1,b:2", "--labels", "zone=west"],
      `
[server]
addr = "0.0.0.0:20160"
advertise-addr = "10.63.10.30:20160"
labels = { zone = "east", rack = "east-1", host = "30" }
[storage]
data-dir = "/data/tikv"
enable-ttl = true
[raftstore]
raft-base-tick-interval = "500ms"
raft-entry-max-size = "4MB"
capacity = "10GiB"
[coprocessor]
region-split-size = "96MB"
[log.file]
filename = "/log/tikv.log"
[pessimistic-txn]
wait-for-lock-timeout = "2s"
`,
    );
    expect([it.addr, it.advertiseAddr, it.dataDir, it.enableTtl, it.log.file, it.capacityBytes]).toEqual([
      "127.0.0.1:1",
      "10.63.10.30:20160",
      "/data/tikv",
      true,
      "/log/tikv.log",
      10 * 1024 ** 3,
    ]);
    expect(it.labels).toEqual([{ key: "zone", value: "west" }]);
    expect(it.pdEndpoints).toEqual(["a:1", "b:2"]);
    expect([it.integer("raftstore.raft-base-tick-interval"), it.integer("coprocessor.region-max-size")]).toEqual([500, 144 * 1024 ** 2]);
    // The default lease would be longer than an election of these ticks.
    expect(it.integer("raftstore.raft-store-max-leader-lease")).toBe(4500);
    expect(it.warnings).toEqual([]);
    expect(configDocument(it)).toMatchObject({
      server: { labels: { zone: "west" } },
      raftstore: { "raft-entry-max-size": "4MiB", "raft-base-tick-interval": "500ms" },
    });
  });

  test("harmless keys are named in a coded warning, and keys that ask for nothing are accepted", () => {
    const file = `[rocksdb.defaultcf]\nblock-size = "8KB"\n[raftstore]\nprevote = true\nstore-pool-size = 4\n[storage.flow-control]
enable = false\n[security]\nredact-info-log = false\nencryption = { data-encryption-method = "plaintext", master-key.type = "plaintext" }`;
    expect(config([], file).warnings).toEqual([
      expect.stringMatching(/code=72308.*ignored by this store: \[rocksdb\], storage.flow-control.enable, raftstore.store-pool-size,/),
    ]);
  });

  test("the sample lists every effective option, is valid, and matches the defaults", () => {
    const sample = run(["--print-sample-config"]);
    if (sample.kind !== "print") throw new Error(sample.kind);
    const plain = run([]);
    if (plain.kind !== "run") throw new Error(plain.kind);
    const it = config([], sample.text);
    expect(it.warnings).toEqual([]);
    expect(configDocument(it)).toEqual(configDocument(plain.config));
    expect(sample.text).toContain('[raftstore]\nraft-base-tick-interval = "1s"');
  });

  test.each([
    ["[server", "tikv.toml"],
    ['[server]\naddr = "nowhere"', "server.addr"],
    ['[server]\nadvertise-addr = "0.0.0.0:20160"', "not an address that others can reach"],
    ['[server]\nlabels = { zone = "a b" }', "server.labels"],
    ['[raftstore]\nraft-base-tick-interval = "fast"', "raft-base-tick-interval"],
    ["[raftstore]\nraft-election-timeout-ticks = 2", "must be greater than raft-heartbeat-ticks"],
    ['[raftstore]\nstore-liveness-lease = "2ms"', "store-liveness-lease"],
    ['[raftstore]\nraft-store-max-leader-lease = "20s"', "raft-store-max-leader-lease"],
    ['[raftstore]\nraft-entry-max-size = "big"', "is not a size"],
    ["[raftstore]\nprevote = 1", "neither true nor false"],
    ["[storage]\napi-version = 2", "api-version"],
    ['[log]\nlevel = "loud"', "log.level"],
    ['[security]\nca-path = "x"', "must be set together"],
    ['[security]\ntls-transition = "allow"', "needs ca-path"],
    ["[pd]\nendpoints = []", "pd.endpoints"],
    ['[coprocessor]\nregion-split-size = "96MB"\nregion-max-size = "1MB"', "region-max-size"],
    ['[security.encryption]\ndata-encryption-method = "aes256-ctr"', "put the data folder on an encrypted disk"],
    ['[security.encryption.master-key]\ntype = "file"', "master-key.type"],
    ['[security]\nredact-info-log = "marker"', 'security.redact-info-log: "marker" is not supported'],
    ['[security]\ncert-allowed-cn = ["a"]', "needs ca-path"],
    ['[security]\nkey_path = "k"', "do you mean `security.key-path`?"],
    ['[rocksdb]\nca-path = "c"', "do you mean `security.ca-path`?"],
    ['[storage]\nengine = "partitioned-raft-kv"', "storage.engine"],
    ["[coprocessor]\nregion-split-keys = 10\nregion-max-keys = 9", "region-max-keys"],
  ])("%j is refused with its name", (file, named) => {
    const text = refusal(file);
    expect(text).toContain("[code=72301:class=tikv-server");
    expect(text).toContain(named);
    expect(text.split("tikv.toml").length - 1, "the file is named once").toBeLessThanOrEqual(1);
  });
});

describe("flags", () => {
  test("print and exit", () => {
    expect(run(["-V"])).toEqual({ kind: "print", text: "TiKV\nRelease Version: x\n" });
    expect(run(["--help"]).kind).toBe("print");
    expect(run(["--config-check", "--config", "t"], { t: "[server]\ngrpc-concurrency = 1" })).toEqual({
      kind: "print",
      text: expect.stringMatching(/^warning: .*code=72308.*server\.grpc-concurrency.*\nconfig check successful\n$/),
    });
  });
  test("that are not known, or have no value, are refused", () => {
    for (const argv of [["--nope"], ["--addr"], ["--config", "missing"], ["leftover"], ["--labels", "zone"], ["--pd", "x"]])
      expect([argv, run(argv).kind]).toEqual([argv, "refuse"]);
    expect(refusal("", ["--nope"])).toBe("Unknown option '--nope'; see tikv-server --help\n");
  });
});

describe("values are taken as people write them, and as upstream TiKV's sample has them", () => {
  test.each([
    ["raftstore", 'max-peer-down-duration = "1d"', 86_400_000],
    ["raftstore", "consistency-check-interval = 0", 0],
    ["raftstore", 'prevote = "Yes"', true],
    ["raftstore", "hibernate-regions = 'off'", false],
    ["pessimistic-txn", "wait-for-lock-timeout = 1500", 1500],
    ["storage.block-cache", 'capacity = "0B"', 64 * 1024 ** 2],
    ["storage.block-cache", "capacity = '2gb'", 2 * 1024 ** 3],
    ["server", "grpc-memory-pool-quota = 34359738368", 32 * 1024 ** 3],
    ["server", "snap-io-max-bytes-per-sec = 0", 100 * 1024 ** 2],
    ["pd", "retry-max-count = 9223372036854775807", Number.MAX_SAFE_INTEGER],
    ["log", 'level = "WARNING"', "warn"],
    ["log", 'format = "JSON"', "json"],
    ["log.file", "max-size = '1GB'", 1024],
  ])("[%s] %s", (section, line, value) => {
    expect(config([], `[${section}]\n${line}`).values.get(`${section}.${line.slice(0, line.indexOf(" "))}`)).toBe(value);
  });

  test("an address without a host is this machine; schemes and blanks around commas do not count", () => {
    const it = config([], '[server]\naddr = ":20160"\n[pd]\nendpoints = "http://pd1:2379/ , :2379"');
    expect([it.addr, it.pdEndpoints]).toEqual(["127.0.0.1:20160", ["pd1:2379", "127.0.0.1:2379"]]);
  });

  test("old names are aliases of the new ones; conflicting values are rejected", () => {
    const it = config([], 'log-level = "error"\nlog-file = "t.log"\nlog-rotation-size = "100MB"\n[raftstore]\nregion-split-size = "96MB"');
    expect([it.log.level, it.log.file, it.log.bytesMax, it.integer("coprocessor.region-split-size")]).toEqual([
      "error",
      "t.log",
      100 * 1024 ** 2,
      96 * 1024 ** 2,
    ]);
    expect(it.warnings).toEqual([]);
    expect(refusal('log-level = "error"\n[log]\nlevel = "info"')).toContain(
      "tikv.toml:1: log-level: contradicts log.level, its current name, at tikv.toml:3",
    );
  });
});

test("a refusal names the line, the value and what would be right", () => {
  expect(refusal('[raftstore]\n\nraft-heartbeat-ticks = "3"')).toContain(
    'tikv.toml:3: raftstore.raft-heartbeat-ticks: "3" is text; write 3',
  );
  expect(refusal("[raftstore]\nraft-base-tick-interval = 500")).toContain(
    'tikv.toml:2: raftstore.raft-base-tick-interval: 500 has no unit; write "500ms" or "500s"',
  );
  expect(refusal("[raftstore]\nraft-heartbeat-ticks = 20")).toContain("tikv.toml:2: raftstore.raft-election-timeout-ticks: must be");
  expect(refusal('[server]\nadvertise-addr = ":20160"')).toContain('tikv.toml:2: server.advertise-addr: ":20160" has no host');
  expect(refusal('log = "info"')).toContain("tikv.toml:1: log: is a table of keys, such as log.level");
  expect(refusal("[raftstore]\nmax-peer-down-duration = '30 Min'")).toContain('write "30m"');
  expect(refusal('[pd]\nendpoints = ["pd1"]')).toContain('tikv.toml:2: pd.endpoints: "pd1" is not host:port');
  expect(refusal('[storage]\ndata-dri = "/data"\n[raftstor]\nx = 1')).toContain(
    "tikv.toml:2: storage.data-dri: unknown key; do you mean `storage.data-dir`?; tikv.toml:3: raftstor: unknown key; do you mean `raftstore`?",
  );
});
