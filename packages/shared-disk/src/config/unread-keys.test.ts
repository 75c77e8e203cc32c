import { expect, test } from "vitest";
import { archivesOf } from "../database/arch-ini.ts";
import { dmIniOf } from "../database/dm-ini.ts";
import { initIniOf } from "../database/init-ini.ts";
import { formatConfig } from "../dcr/core/format-config.ts";
import { parseConfig } from "../dcr/core/parse-config.ts";
import { serviceOf } from "../disql/service-names.ts";
import * as files from "../local/example-files.ts";
import { cssmIniOf } from "./cssm-ini.ts";
import { dcrIniOf } from "./dcr-ini.ts";
import { type Ini, parseIni } from "./ini.ts";
import { malIniOf } from "./mal-ini.ts";

const layout = { nodes: 2, isMirrored: false, diskCheckSeconds: 60, logSizeMb: 256, restartSeconds: 0 };
const readers = {
  "dminit.ini": [initIniOf, files.initIni(layout)],
  "dm.ini": [dmIniOf, "CTL_PATH = +D/dm.ctl\nCONFIG_PATH = /c\nINSTANCE_NAME = DSC0\n"],
  "dmdcr.ini": [dcrIniOf, files.nodeDcrIni(layout, 0)],
  "dmdcr_cfg.ini": [parseConfig, files.dcrConfigIni(layout, [0, 1])],
  "dmmal.ini": [malIniOf, files.asmMalIni([0, 1])],
  "dmcssm.ini": [cssmIniOf, files.monitorIni([0, 1])],
  "dmarch.ini": [(ini: Ini) => archivesOf(ini, [], 0), "[LOCAL]\nARCH_TYPE = LOCAL\nARCH_DEST = +D/a\n"],
  "dm_svc.conf": [(ini: Ini) => serviceOf(ini, "dsc"), "dsc=(a,b)\n[dsc]\n"],
} as const;

type File = keyof typeof readers;

/** `…` stands for the rest of a valid file. */
function read(file: File, content: string): unknown {
  const [reader, valid] = readers[file];
  return reader(parseIni(content.replace("…", `\n${valid}`), file));
}

test.each(Object.keys(readers) as File[])("%s refuses an unknown key at its top and at its end, unless it has no value", (file) => {
  expect(() => read(file, "NEW_FEATURE = 0…")).toThrow(`${file}:1: NEW_FEATURE is not supported here`);
  expect(() => read(file, "…NEW_FEATURE = 1")).toThrow("NEW_FEATURE is not supported here");
  expect(() => read(file, "NEW_FEATURE =…")).not.toThrow();
});

test.each<[File, string, string]>([
  ["dminit.ini", "ENCRYPT_NAME = AES128_CBC…", "ENCRYPT_NAME is not supported"],
  ["dminit.ini", "case_sensitive = 1…", "CASE_SENSITIVE is supported only with the value 0"],
  ["dminit.ini", "RLOG_ENC_FLAG = Y…", "RLOG_ENC_FLAG is supported only"],
  ["dminit.ini", "TIME_ZONE = -05:00…", "TIME_ZONE is supported only with the value +00:00"],
  ["dminit.ini", "CHARSET = 0…", "CHARSET is supported only"],
  ["dminit.ini", "SYSDBA_PDW = x…", "did you mean SYSDBA_PWD?"],
  ["dminit.ini", "…LOG_PATH_03 = +D/c", "did you mean LOG_PATH?"],
  ["dminit.ini", "…PAGE_SIZE = 16", "[DSC1] PAGE_SIZE belongs above the first section"],
  ["dminit.ini", "PORT_NUM = 5237…", "PORT_NUM belongs in a section"],
  ["dm.ini", "…ENABLE_ENCRYPT = 1", "dm.ini:5: ENABLE_ENCRYPT is supported only with the value 0"],
  ["dm.ini", "…ENABLE_AUDIT = 2", "ENABLE_AUDIT is supported only"],
  ["dm.ini", "…SSL_PATH = /ssl", "SSL_PATH is not supported"],
  ["dm.ini", "…[security]\nSSL_CERT = /c", "SSL_CERT belongs above the first section"],
  ["dmdcr.ini", "…DMDCR_FENCE_CDM = /off", "did you mean DMDCR_FENCE_CMD?"],
  ["dmdcr.ini", "…DMDCR_ASM_PORT = 9000", "DMDCR_ASM_PORT is not supported"],
  ["dmdcr_cfg.ini", "…DCR_VIP = 192.0.2.1", "DCR_VIP is not supported"],
  ["dmmal.ini", "MAL_CHECK_IP = 192.0.2.1…", "MAL_CHECK_IP is not supported"],
  ["dmarch.ini", "…ARCH_RESERVE_TIME = 60", "ARCH_RESERVE_TIME is supported only"],
  ["dm_svc.conf", "…SSL_FILES_PATH=(/etc/dm.d)", "SSL_FILES_PATH is not supported"],
  ["dm_svc.conf", "LOGIN_MODE=(1)…", "LOGIN_MODE is supported only"],
])("%s with %j is refused by name", (file, content, message) => {
  expect(() => read(file, content)).toThrow(message);
});

test.each<[File, string]>([
  ["dminit.ini", "CASE_SENSITIVE = n\nTIME_ZONE = +00:00\nCHARSET = 1\nEXTENT_SIZE = 32\nDATA_STRIPING = 64…"],
  ["dm.ini", "…ENABLE_ENCRYPT = 0#off\nMAL_INI = 1\nSYSTEM_PATH = +D\nWORKER_THREADS = 16\nDSC_N_POOLS = 19"],
  ["dmdcr.ini", "…DMDCR_ASM_TRACE_LEVEL = 2"],
  ["dmdcr_cfg.ini", "…DCR_CHECK_PORT = 9741"],
  ["dmmal.ini", "MAL_BUF_SIZE = 512…MAL_DW_PORT = 0"],
  ["dm_svc.conf", "LANGUAGE=(cn)\nother=(db1:5236)\nthird=(db2)…CHECK_FREQ=(9)\n[third]\nLOGIN_MODE=(1)"],
])("%s with %j is accepted", (file, content) => {
  expect(() => read(file, content)).not.toThrow();
});

test("a service's TIME_ZONE is in minutes", () => {
  expect(read("dm_svc.conf", "TIME_ZONE=(-210)…")).toMatchObject({ timeZone: "-03:30" });
});

test("an unknown key that an old DCR holds is not exported, so the export can be read again", () => {
  const file = parseConfig(parseIni(files.dcrConfigIni(layout, [0, 1]), "a"));
  const exported = formatConfig({ ...file, config: { ...file.config, other: { DCR_TYPO: "1" } } });
  expect(parseConfig(parseIni(exported, "b")).config).toEqual(file.config);
});
