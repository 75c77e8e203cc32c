import { nodeWorld } from "@skein/base";
import { dmErrors } from "@skein/migration";
import { tiupErrors } from "@skein/operator";
import { checkoutFolder } from "@skein/servers";
import { expect, test } from "vitest";
import { UsageError } from "../command.ts";
import { explainCommand } from "./explain-command.ts";

const world = nodeWorld();

async function explain(...args: string[]) {
  const printed = { out: "", err: "" };
  const to = (stream: "out" | "err") => (line: string) => {
    printed[stream] += `${line}\n`;
  };
  const io = { out: to("out"), err: to("err"), write: to("out"), isTerminal: false, columns: 100, rows: 24 };
  const job = await explainCommand.parse({ args, io, world, signal: new AbortController().signal });
  return { code: await job(), ...printed };
}

test("it prints the texts of the definition", async () => {
  const { code, message, workaround } = tiupErrors.versionExists;
  const cause = message("<component>", "<version>", "<platform>");
  expect(await explain(String(code))).toEqual({
    code: 0,
    out: `${code}: Operator\n  Cause:     ${cause}\n  Next step: ${workaround}\n\n`,
    err: "",
  });
});

test.each([
  ["-11901", [-11901]],
  ["11901", [-11901]],
  ["1205", [1205]],
  ["1105", [1105, -1105]],
  ["-1105", [-1105]],
  ["80203, 72110 80203", [80203, 72110]],
  [dmErrors.databaseDriver([], tiupErrors.noMirror([])).message, [10001, 80001]],
  ['{"ErrCode": 10003, "Message": "10001 rows were sent to port 8261"}', [10003]],
  ["Error: [code=80201] cannot connect to root@10.0.0.1:22 over SSH", [80201]],
  ["ERROR 11100 (HY000) at line 1064: 64 MB are needed in disk group [DMDATA]", [-11100]],
  ["ERROR 1064 (42000): You have an error in your SQL syntax near '-7'", [1064]],
  ["[-11009]:disk [/dev/raw/raw3] is not in group [DMLOG]; see lsdsk", [-11009]],
  ["dmserver failed:[code:-104] error info :dm.ini:5: BUFFER is missing", [-104]],
  ["ASMCMD create DCRDISK failed,code:-11034,desc:disk is in use", [-11034]],
  ["[-1]:EIO: i/o error, write", [-1]],
  ["2026-01-05 error 10.0.2.101: on store-7 the rollback stopped with -11817.", [-11817]],
])("%s is explained, in quotes or not", async (text, codes) => {
  const result = await explain(text);
  expect(result).toMatchObject({ code: 0, err: "" });
  expect(result.out.match(/^-?\d+/gm)?.map(Number)).toEqual(codes);
  expect(await explain(...text.split(" "))).toEqual(result);
});

test("every message of a shared code is listed, without the page's escapes", async () => {
  const { out } = await explain("-11036");
  expect(out).toContain("-11036: Shared-disk cluster errors (2 possible causes)\n");
  expect(out).toContain("  Cause:     disk group [<name>] has open files\n  Next step: stop the database first\n");
});

test("an error without a next step points to its system's troubleshooting page", async () => {
  expect((await explain("10005")).out).toContain(`Next step: See ${checkoutFolder}/docs/migration/troubleshooting.md\n`);
  expect((await explain("1054")).out).toContain(`Next step: See ${checkoutFolder}/docs/sql/troubleshooting.md\n`);
});

test.each(["99998", "-80203", "[code=11901]"])("%s is unknown", async (text) => {
  expect(await explain(text)).toMatchObject({ code: 1, out: "", err: expect.stringContaining("unknown error code") });
});

test("known codes are explained beside an unknown one", async () => {
  expect(await explain("99998", "80203")).toMatchObject({ code: 1, out: expect.stringMatching(/^80203/) });
});

test.each([[[]], [["port 8261 is closed"]], [["--wet-run", "80203"]]])("%j is a usage error", async (args) => {
  await expect(explain(...args)).rejects.toThrow(UsageError);
});
