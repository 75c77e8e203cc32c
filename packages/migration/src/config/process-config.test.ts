import { decodeText } from "@skein/base";
import { describe, expect, test } from "vitest";
import { type Launch, launchMaster, launchWorker, type MasterConfig, readTls, type WorkerConfig } from "./process-config.ts";

const master = (file: string, argv: readonly string[] = []): Launch<MasterConfig> =>
  launchMaster(["-config", "m.toml", ...argv], { hostname: "h", readFile: () => `master-addr = "127.0.0.1:8261"\n${file}` });
const worker = (file: string): Launch<WorkerConfig> =>
  launchWorker(["-config", "w.toml"], { hostname: "h", readFile: () => `worker-addr = "127.0.0.1:8262"\n${file}` });

describe("files as people write them", () => {
  test("words in any case, sizes, texts without quotes, booleans in words, 0 for the default", () => {
    expect(
      master(`name = 1.10
log-level = "WARNING"
log-format = "JSON"
initial-cluster-state = "Existing"
initial-cluster = "m1=http://a:1, m2=http://b:1"
peer-urls = "http://:8291"
quota-backend-bytes = "4gb"
max-request-bytes = 9223372036854775807
max-txn-ops = 0
openapi = "yes"
rpc-timeout = "1d"
join = ":8261, http://b:8261/"
`),
    ).toMatchObject({
      kind: "run",
      config: {
        name: "1.10",
        log: { level: "warn", format: "json" },
        initialClusterState: "existing",
        initialCluster: "m1=http://a:1,m2=http://b:1",
        peerUrls: "http://127.0.0.1:8291",
        quotaBackendBytes: 4 * 1024 ** 3,
        maxRequestBytes: Number.MAX_SAFE_INTEGER,
        maxTxnOps: 2048,
        openapi: true,
        rpcTimeoutMs: 86_400_000,
        join: ["127.0.0.1:8261", "b:8261"],
      },
    });
  });

  test("a worker finds masters on its own machine when no host is named", () => {
    expect(worker('join = ":8261"')).toMatchObject({ config: { join: ["127.0.0.1:8261"] } });
  });

  test("the output of TiDB DM's `config worker` is a valid file", () => {
    expect(worker('join = "a:1"\nconfig-file = "w1.toml"\nssl-ca-base64 = ""\nlog-rotate = ""')).toMatchObject({ kind: "run" });
  });
});

test.each([
  ['log-level = "loud"', 'm.toml:2: log-level: "loud" is not one of debug, info, warn, error, fatal'],
  ['initial-cluster-state = "old"', 'm.toml:2: initial-cluster-state: "old" is not one of new, existing'],
  ['\nmax-txn-ops = "7"', 'm.toml:3: max-txn-ops: "7" is text; write 7'],
  ['rpc-timout = "1s"', "unknown configuration options: rpc-timout: m.toml:2: rpc-timout: unknown key; do you mean `rpc-timeout`?"],
  ['rpc-timeout = "soon"', "[code=38014:class=dm-master:scope=internal:level=medium], Message: m.toml:2: rpc-timeout: "],
  ["rpc-timeout = 30", 'm.toml:2: rpc-timeout: invalid rpc-timeout: "30" has no unit; write "30ms" or "30s"'],
  ['join = "b"', "m.toml:2: join: "],
  ["name = ", "invalid configuration: m.toml:2: "],
])("%s is refused with its place", (file, message) => {
  expect(master(file)).toEqual({ kind: "refuse", message: expect.stringContaining(message) });
});

test("an invalid flag is not blamed on the file", () => {
  expect(master('log-level = "info"', ["-L", "loud"])).toEqual({
    kind: "refuse",
    message: 'invalid configuration: command line: log-level: "loud" is not one of debug, info, warn, error, fatal',
  });
});

test("a file in a code page is refused with a code, its line and the byte", () => {
  const readFile = (path: string) => decodeText(Buffer.from('name = "a"\ndata-dir = "größe"', "latin1"), path);
  expect(launchMaster(["-config", "m.toml"], { hostname: "h", readFile })).toEqual({
    kind: "refuse",
    message: expect.stringMatching(/^\[code=20002:.* read m\.toml: the file is not valid UTF-8; /),
  });
});

test("a certificate that cannot be read is named with its key", () => {
  const launched = master('ssl-ca = "/ca.pem"\nssl-cert = "/cert.pem"\nssl-key = "/key.pem"');
  if (launched.kind !== "run") throw new Error(JSON.stringify(launched));
  const read = (path: string) => {
    if (path === "/cert.pem") throw new Error("no such file");
    return path;
  };
  expect(() => readTls(launched.config.tls, read)).toThrow(
    "[code=20002:class=config:scope=internal:level=medium], Message: read m.toml:3: ssl-cert: /cert.pem cannot be read: no such file",
  );
  expect(master('ssl-cert = "/cert.pem"')).toMatchObject({ message: expect.stringContaining("m.toml:2: ssl-cert: ") });
  expect(master('cert-allowed-cn = ["a"]')).toMatchObject({ message: expect.stringMatching(/m.toml:2: cert-allowed-cn: .*`ssl-ca`/) });
  expect(master('tls-transition = "allow"')).toMatchObject({ message: expect.stringMatching(/m.toml:2: tls-transition: .*`ssl-ca`/) });
});
