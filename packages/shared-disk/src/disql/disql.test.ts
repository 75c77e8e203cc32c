import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { parseIni } from "../config/ini.ts";
import { testTool } from "../testing/test-tool.ts";
import { runDisql } from "./disql.ts";
import { formatTable } from "./format-table.ts";
import { readLogin } from "./login.ts";
import { serviceOf } from "./service-names.ts";
import { StatementBuffer } from "./statement-buffer.ts";

test.each([
  ["a; b\n c;;", ["a", "b\n c"]],
  ["a ';\n\n\\';', `;\\`; -- it's\n# b;", ["a ';\n\n\\';', `;\\`"]],
  ["/* a;\n*/ b /*/;*/ 1--1; /* c */", ["b /*/;*/ 1--1"]],
  ["/*!40101 a */;", ["/*!40101 a */"]],
])("%j is split into statements", (script, statements) => {
  const buffer = new StatementBuffer();
  expect(script.split("\n").flatMap((line) => buffer.add(line))).toEqual(statements);
  expect(buffer.isEmpty).toBe(true);
});

test("a statement that breaks off is not run", async () => {
  const tool = testTool(nodeWorld(), { argv: ["-S", "/nolog"], input: ["start transaction;", "delete from t"] });
  await runDisql(tool);
  expect(tool.output()).toMatch(/^\[-12051\]:not connected.*\n\[-12054\]:the last statement has no semicolon/);
});

test("piped input that is not UTF-8 ends the session", async () => {
  const tool = testTool(nodeWorld(), { argv: ["-S", "/nolog"], input: ["insert into t values ('\ufffd');", "select 1;"] });
  await expect(runDisql(tool)).rejects.toMatchObject({ code: -12053 });
  expect(tool.output()).toBe("");
});

test("columns line up around Chinese text", () => {
  expect(formatTable(["A", "B"], [["中文", null]], "zh")).toEqual(["行号       A    B", "---------- ---- ----", "1          中文 NULL"]);
});

test("a service's own settings override the global ones", () => {
  const ini = parseIni(
    "dsc=(a,b:5237)\nSWITCH_TIMES=(3)\nEP_SELECTOR=(1)\n[DSC]\nEP_SELECTOR=(2)\n[other]\nSWITCH_TIMES=(9)",
    "dm_svc.conf",
  );
  expect(serviceOf(ini, "Dsc")).toMatchObject({ addresses: [{ port: 5236 }, { host: "b", port: 5237 }], rounds: 3, preferred: 1 });
  expect(serviceOf(ini, "other")).toBeUndefined();
});

test("a password is quoted, or comes from the environment", async () => {
  const tool = testTool(nodeWorld(), { env: { DM_PASSWORD: "kept" } });
  expect((await readLogin(tool, 'sysdba/"a@b/c"@h:1')).password.reveal()).toBe("a@b/c");
  expect((await readLogin(tool, "sysdba@h:1")).password.reveal()).toBe("kept");
});
