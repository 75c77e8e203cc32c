import { expect, test } from "vitest";
import { launch } from "./launch.ts";

const launchWith = (flags: string, file = "") => launch(["--config=tidb.toml", ...flags.split(" ")], () => file);

test("flags override the file, and unknown keys are warnings", () => {
  const file = 'port = 1\nhost = "::1"\nleese = "1s"\n[log]\nlevel = "WARN"\n[performance]\ntxn-total-size-limit = "2MiB"\n';
  expect(launchWith("-P 2 --path=http://a:1,[::1]:2 --initialize-secure", file)).toMatchObject({
    config: {
      port: 2,
      statusHost: "::1",
      endpoints: ["a:1", "[::1]:2"],
      log: { level: "warn" },
      transactionBytesMax: 2 * 1024 ** 2,
      rootHost: "localhost",
      warnings: [expect.stringMatching(/tidb.toml:3.*do you mean `lease`/)],
    },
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
  ["--config-check --config-strict", "prot = 1", 1, /unknown key/],
  ["--config-check", '[security]\nssl-crt = "a"', 1, /do you mean `ssl-cert`/],
  ["--config-check", '[security]\nssl-cert = "a"', 1, /also needs security.ssl-key/],
])("%s with %j exits with %i", (flags, file, code, text) => {
  expect(launchWith(flags, file)).toMatchObject({ code, text: expect.stringMatching(text) });
});
