import { expect, test } from "vitest";
import { launch } from "./launch.ts";

const launchWith = (flags: string, file = "") => launch(["--config=tidb.toml", ...flags.split(" ")], () => file);

test("flags override the file, and harmless keys and flags are ignored", () => {
  const file = 'port = 1\nhost = "::1"\ntoken-limit = 9\n[log]\nlevel = "WARN"\n[performance]\ntxn-total-size-limit = "2MiB"\n';
  expect(launchWith("-P 2 --path=http://a:1,[::1]:2 --initialize-secure --metrics-interval=0 --run-ddl", file)).toMatchObject({
    config: {
      port: 2,
      statusHost: "::1",
      endpoints: ["a:1", "[::1]:2"],
      log: { level: "warn" },
      transactionBytesMax: 2 * 1024 ** 2,
      rootHost: "localhost",
      ignored: ["token-limit", "-metrics-interval"],
    },
  });
});

test("TiDB's security keys take effect", () => {
  const file = '[security]\nssl-ca = "a"\nssl-cert = "c"\nssl-key = "k"\nauto-tls = true\ntls-version = "tlsv1.3"\nsecure-bootstrap = true';
  expect(launchWith("-store=memory", file)).toMatchObject({
    config: { clientTls: { ca: "a", cert: "c", key: "k", minVersion: "TLSv1.3" }, rootHost: "localhost", ignored: [] },
  });
});

test.each([
  ["-socket=s", { rootHost: undefined, socket: "s" }],
  ["-initialize-insecure=false", { rootHost: undefined }],
  ["-initialize-insecure", { rootHost: "%" }],
])("root is open to the network only on request: %s", (flag, config) => {
  expect(launchWith(`-store=memory ${flag}`)).toMatchObject({ config });
});

test.each([
  ["--config-check", "", 0, /config check successful/],
  ["-V", "", 0, /Release Version: v8/],
  ["-P=1", "", 2, /-path is required/],
  ["--nope", "", 2, /not defined: -nope/],
  ["--store=memory --path=a:1", "", 2, /takes no -path/],
  ["-P=70000", "", 1, /-P.*70000/],
  ["--path=pd", "", 1, /"pd" is not the host:port/],
  ["--config-check", '\nlease = "soon"', 1, /tidb.toml:2.*lease/],
  ["--config-check", "prot = 1", 1, /tidb.toml:1: prot: unknown key; do you mean `port`/],
  ["--config-check", '[secuity]\nssl-key = "a"', 1, /do you mean `security`/],
  ["--config-check", 'ssl-key = "a"', 1, /do you mean `security.ssl-key`/],
  [
    "--config-check",
    '[labels]\nhost = "h1"\n[security]\nenable-sem = false\nauto-tls = false\nssl-ca = ""\ntls-version = ""',
    0,
    /successful/,
  ],
  ["--config-check", "security.enable-sem = true", 1, /security.enable-sem: true is not supported/],
  ["--config-check", "security.auto-tls = true", 1, /security.auto-tls: true is not supported; set security.ssl-cert/],
  ["--config-check", 'security.tls-version = "TLSv1.1"', 1, /tls-version: "TLSv1.1" is not one of/],
  ["--config-check", 'security.ssl-ca = "a"', 1, /ssl-ca: is not supported without security.ssl-cert/],
  ["--config-check --proxy-protocol-networks=*", "", 1, /-proxy-protocol-networks: .* is not supported/],
  ["--config-check", '[security]\nssl-crt = "a"', 1, /do you mean `security.ssl-cert`/],
  ["--config-check", '[security]\nssl-cert = "a"', 1, /also needs security.ssl-key/],
])("%s with %j exits with %i", (flags, file, code, text) => {
  expect(launchWith(flags, file)).toMatchObject({ code, text: expect.stringMatching(text) });
});
