import { expect, test } from "vitest";
import { parseIni } from "../config/ini.ts";
import { malIniOf } from "../config/mal-ini.ts";
import { initIni } from "../local/example-files.ts";
import { type ControlFile, dataSpaceNames } from "./control-file.ts";
import { formatControlText, parseControlText } from "./control-text.ts";
import { dmIniOf } from "./dm-ini.ts";
import { initIniOf, renderDmIni, renderMalIni } from "./init-ini.ts";

const written = initIni({ nodes: 2, isMirrored: false, diskCheckSeconds: 60, logSizeMb: 256, restartSeconds: 0 });

test("dmserver can read the files that dminit writes", () => {
  const init = initIniOf(parseIni(written, "dminit.ini"));
  const [, second] = init.instances.map((instance) => dmIniOf(parseIni(renderDmIni(init, instance), "dm.ini")));
  expect(second).toMatchObject({ instanceName: "DSC1", controlPath: "+DMDATA/data/dsc/dm.ctl", values: { BUFFER: 1000 } });
  expect(malIniOf(parseIni(renderMalIni(init), "dmmal.ini")).instances[1]).toMatchObject({ section: "mal_inst1", port: 9341 });
});

test.each([
  ["DSC1_log01", "DSC0_log01", "DSC0_log01.log is used twice"],
  ["log_path", "#", "[DSC0] LOG_PATH must be given at least twice"],
  ["main = +DMDATA", "main = /data", "dminit.ini:7: MAIN must be an ASM path"],
])("dminit.ini with %s replaced by %s is refused", (from, to, message) => {
  expect(() => initIniOf(parseIni(written.replace(from, to), "dminit.ini"))).toThrow(message);
});

test("the control file survives its text form, which may not name a file twice", () => {
  const createdAt = "2024-01-31 09:00:00";
  const control: ControlFile = {
    dbName: "dsc",
    dbMagic: 7,
    mode: "STANDBY",
    pageKb: 8,
    startCount: 3,
    startedAt: createdAt,
    syncedParameters: ["ISOLATION_LEVEL:1"],
    tablespaces: [
      ...dataSpaceNames.map((name) => ({ name, node: 0, createdAt, paths: [`+D/${name}`] })),
      { name: "RLOG", node: 2, createdAt, paths: ["+L/a", "+L/b"] },
    ],
  };
  expect(parseControlText(formatControlText(control), "t")).toEqual(control);
  expect(() => parseControlText(formatControlText(control).replace("+L/b", "+D/MAIN"), "t")).toThrow("+D/MAIN must occur exactly once");
});
