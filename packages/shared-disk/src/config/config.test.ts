import { nodeWorld, type World } from "@skein/base";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { errors } from "../errors.ts";
import { testTool } from "../testing/test-tool.ts";
import { text } from "../text.ts";
import { parseAddress } from "./address.ts";
import { readArguments } from "./arguments.ts";
import { formatElapsed, runConsole, withoutPasswords, wordsOf } from "./console.ts";
import { cssmIniOf } from "./cssm-ini.ts";
import { parseIni } from "./ini.ts";
import { malFingerprint, malIniOf } from "./mal-ini.ts";
import { pathMapper } from "./mapped-world.ts";
import { readIni, writeUserText } from "./read-ini.ts";

const world = nodeWorld();
const withFile = (bytes: string): World => ({ ...world, disk: { ...world.disk, readFile: async () => Buffer.from(bytes, "latin1") } });
const mal = (content: string) => malIniOf(parseIni(content, "mal.ini"));
const instance = (name: string, port: number | string) => `[${name}]\nmal_inst_name=${name}\nmal_host=h\nmal_port=${port}\n`;

test("an ini file may have any letter case, tabs, comments, CRLF and repeated sections", () => {
  const { top, sections } = parseIni("// x\r\npath\t=\t/a#b c=d \t#note\r\n[Grp] \r\nn = 1#one\r\n[Grp]\r\nN = { 0, 2 }\r\n", "a.ini");
  expect(top.required("PATH")).toBe("/a#b c=d");
  expect(sections[0]?.integer("N", { min: 0, max: 7 })).toBe(1);
  expect(sections[1]?.array("N", { min: 0, max: 7 })).toEqual([0, 2]);
});

test.each([
  ["\n[open", "[-104]:mal.ini:2: expected KEY = VALUE"],
  [instance("A", "9e3"), '[-802]:mal.ini:4: MAL_PORT is "9e3"; use an integer in 1024..65534'],
  [instance("A", ""), "mal.ini:4: [A] MAL_PORT is missing"],
  [instance("A", 9000) + instance("a", 9001), "mal.ini:6: [a] MAL_INST_NAME is already used by [A]"],
  [instance("A", 9000) + instance("B", 9000), "mal.ini:8: [B] MAL_PORT is already used by [A]"],
])("a mistake is reported with its line: %j", (content, message) => {
  expect(() => mal(content)).toThrow(message);
});

test("MAL files are compared by their addresses alone", () => {
  const fingerprint = malFingerprint(mal(instance("A", 9000) + instance("B", 9001)));
  expect(malFingerprint(mal(instance("b", 9001) + instance("a", 9000)))).toBe(fingerprint);
  expect(malFingerprint(mal(instance("A", 9000) + instance("B", 9002)))).not.toBe(fingerprint);
});

const readValue = async (bytes: string, env = {}) => (await readIni(testTool(withFile(bytes), { env }), "a.ini")).top.required("A");

test("a file is UTF-8, with or without a byte-order mark, whatever the locale", async () => {
  expect(await readValue("\xef\xbb\xbfa = \xe4\xb8\xad\r\n")).toBe("中");
  expect(await readValue("a = \xe4\xb8\xad", { LANG: "zh_CN.GBK" })).toBe("中");
});

test.each([
  ["a GBK value", "a = \xd6\xd0"],
  ["a GBK comment", "a = 1 #\xd6\xd0"],
  ["UTF-16", "\xff\xfea\0=\x001\0"],
])("%s is refused, whatever the locale", async (_what, bytes) => {
  await expect(readValue(bytes, { LANG: "zh_CN.GBK" })).rejects.toThrow(/a\.ini: not valid UTF-8; .*DM_INI_ENCODING=GBK/);
});

test("with DM_INI_ENCODING=GBK, files are read and written as GBK", async () => {
  const env = { DM_INI_ENCODING: "GBK" };
  // These bytes are also valid UTF-8.
  expect(await readValue("a = \xc2\xa1", env)).toBe("隆");
  await expect(readValue("a = \xe4\xb8\xad\n", env)).rejects.toThrow("a.ini: not valid GBK");
  const simulated = new Simulation({ seed: 1 }).world("node");
  await writeUserText(testTool(simulated, { env }), "/a.ini", "a = 中");
  expect(Buffer.from(await simulated.disk.readFile("/a.ini")).toString("latin1")).toBe("a = \xd6\xd0");
});

test("of a key that is set twice the last value counts, and the other is reported once", async () => {
  const tool = testTool(withFile("N = 1\nN = 2\nN = 2"));
  const { top } = await readIni(tool, "a.ini");
  expect([top.optional("N"), top.optional("N")]).toEqual(["2", "2"]);
  expect(tool.output()).toBe("warning: a.ini:1: N is ignored; line 3 sets it again\n");
});

test("a wrong item of a list is named by its own line", async () => {
  const ini = await readIni(testTool(withFile("CSSM_OGUID = 1\nCSSM_CSS_IP = a;1\nCSSM_CSS_IP = b:2000")), "a.ini");
  expect(() => cssmIniOf(ini)).toThrow("a.ini:2: CSSM_CSS_IP");
});

test("the longest whole prefix maps a path", () => {
  const map = pathMapper({ DM_PATH_MAP: "/a=/x,/a/b/=/y" });
  expect(["/a", "/a/b/c", "/a/bc", "/ab"].map(map)).toEqual(["/x", "/y/c", "/x/bc", "/ab"]);
  expect(() => pathMapper({ DM_PATH_MAP: "/a" })).toThrow("DM_PATH_MAP");
});

test("addresses", () => {
  expect(parseAddress("[fe80::1%eth0]:9341")).toEqual({ host: "fe80::1%eth0", port: 9341 });
  expect(["h", "h:0", "::1", "h:70000"].map((written) => parseAddress(written))).toEqual([null, null, null, null]);
});

test("keywords have any case and order, and a bare value is the positional one", () => {
  const usage = { program: "p", keywords: { PATH: text(""), DCR_INI: text(""), "-QUIET": text("") }, positional: "PATH" } as const;
  const read = (...argv: string[]) => readArguments(testTool(world, { argv }), usage);
  const given = read("dcr_ini=/a=b", "/dm.ini", "-quiet");
  expect([given?.required("DCR_INI"), given?.required("PATH"), given?.has("-QUIET")]).toEqual(["/a=b", "/dm.ini", true]);
  expect(read("Help")).toBeNull();
  expect(() => read("dcrini=/a")).toThrow("unknown or repeated argument dcrini");
  expect(() => read()?.required("PATH")).toThrow("PATH= is required");
});

test("a console continues after a failure, in the user's language, until exit", async () => {
  const tool = testTool(world, { input: ["# note", "a ;", "EXIT", "b"], env: { LANG: "zh_CN.UTF-8" } });
  expect(await runConsole(tool, { prompt: "ASM>", run: (path) => Promise.reject(errors.notFound(path)) })).toBe("exit");
  expect(tool.output()).toBe("ASM>ASM>[-2405]:文件或目录[a]不存在\nASM>");
});

test("a script needs its first line, and can stop at a failure", async () => {
  const options = { prompt: "", scriptFile: "s", stopsOnFailure: true, run: () => Promise.reject(errors.syntax("a")) };
  expect(await runConsole(testTool(withFile("#asm script file\na\nexit")), options)).toBe("failure");
  await expect(runConsole(testTool(withFile("a")), options)).rejects.toThrow("s:1: the first line must be");
});

test("statements are split into words, and logged without passwords", () => {
  expect(wordsOf("a 'b ''c',d=''").map((word) => word.text)).toEqual(["a", "b 'c", ",", "d", "=", ""]);
  expect(withoutPasswords("init x identified by 'secret'")).toBe("init x identified by ******");
  expect([5.384, 1517].map(formatElapsed)).toEqual(["5.384(ms)", "00:00:01.517"]);
});
