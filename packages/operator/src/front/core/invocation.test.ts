import { expect, test } from "vitest";
import { maskSecrets, parseInvocation } from "./invocation.ts";
import { playgroundArgs } from "./playground-args.ts";

test.each([
  ["-T one dmctl -v --binary x", { word: "dmctl", tag: "one", wantsVersion: false, binary: "", args: ["-v", "--binary", "x"] }],
  ["--binpath=/bin/x dmctl -- --tag=two", { binpath: "/bin/x", tag: "two", args: ["--tag=two"] }],
  ["help dm deploy", { word: "dm", args: ["deploy", "--help"] }],
  ["help --help", { word: undefined }],
])("tiup %s", (line, expected) => expect(parseInvocation(line.split(" "))).toMatchObject(expected));

test.each([
  ["dm", "deploy -p prod --password v8.5.0", "deploy -p prod --password v8.5.0"],
  ["dmctl", "encrypt a --encrypt=b encrypt -- -c", "encrypt ****** --encrypt=****** encrypt ****** ******"],
  ["dumpling", "-p a -pb --tidb-password=c=d -P 1 -pd x", "-p ****** -p****** --tidb-password=****** -P 1 -pd x"],
  ["mirror", "set https://u:p@ss@example.org/a", "set https://u:******@example.org/a"],
])("masks the secrets of %s %s", (command, line, masked) => expect(maskSecrets(command, line.split(" ")).join(" ")).toBe(masked));

test("translates the playground's flags", () => {
  const translate = (line: string) => playgroundArgs(line.split(" "), { tag: "t", folder: "f" }).join(" ");
  expect(translate("v8.5.0 --mode tikv-slim --kv=2 --db 0 --without-monitor -T t --pd 3")).toBe(
    "playground --stores 2 --sql 0 --pd 3 --name t --data f",
  );
  expect(translate("v8.5.0")).toBe("playground --sql 1 --name t --data f");
  expect(translate("--mode=tikv-slim")).toBe("playground --name t --data f");
  expect(() => translate("--mode other")).toThrow("--mode must be tidb or tikv-slim");
  expect(translate("display")).toBe("playground ctl status --name t");
  expect(() => translate("--tiflash 1")).toThrow("--tiflash must be 0");
});
