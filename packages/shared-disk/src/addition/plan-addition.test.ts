import { expect, test } from "vitest";
import { parseIni } from "../config/ini.ts";
import { malFingerprint, malIniOf } from "../config/mal-ini.ts";
import { archivesOf } from "../database/arch-ini.ts";
import type { ControlFile } from "../database/control-file.ts";
import { groupOf } from "../dcr/core/cluster-config.ts";
import { extensionOf } from "../dcr/core/config-changes.ts";
import { parseConfig } from "../dcr/core/parse-config.ts";
import * as example from "../local/example-files.ts";
import { type FileContent, iniOf } from "./ini-file.ts";
import { readNodeFiles } from "./node-files.ts";
import { planAddition } from "./plan-addition.ts";

const layout = { nodes: 2, isMirrored: false, diskCheckSeconds: 60, logSizeMb: 64, restartSeconds: 0 };
const malSection = (seqno: number, host = `10.0.2.10${seqno + 1}`) =>
  `[mal_inst${seqno}]\nmal_inst_name = DSC${seqno}\nmal_host = ${host}\nmal_port = ${9340 + seqno}\n`;
const archiveSection = (own: number, seqno: number) =>
  `[A${seqno}]\nARCH_TYPE = ${seqno === own ? "LOCAL\nARCH_DEST" : `REMOTE\nARCH_DEST = DSC${seqno}\nARCH_INCOMING_PATH`} = +DMDATA/arch${seqno}
ARCH_FILE_SIZE = 128\n`;

interface Variant {
  readonly seqnos?: readonly number[];
  readonly logSeqnos?: readonly number[];
  readonly host?: string;
  readonly encoding?: FileContent["encoding"];
  /** Applied to every file and path; the result is written as Latin-1, so that it can hold any bytes. */
  readonly edit?: (content: string) => string;
}

async function plan({
  seqnos = [0, 1],
  logSeqnos = seqnos,
  host = "10.0.2.103",
  encoding = "utf-8",
  edit = (content) => content,
}: Variant = {}) {
  const nodeOf = (seqno: number) => {
    const folder = example.configFolder(seqno);
    const contents = {
      "/home/data/dmdcr.ini": example.nodeDcrIni(layout, seqno),
      "/home/data/dmasvrmal.ini": example.asmMalIni(seqnos),
      "/home/data/cssm/dmcssm.ini": example.monitorIni(seqnos),
      [`${folder}/dm.ini`]: `CTL_PATH = +DMDATA/dm.ctl\nconfig_path\t=\t${folder}\t#own\ninstance_name = DSC${seqno}\nARCH_INI = 1\n`,
      [`${folder}/dmmal.ini`]: seqnos.map((each) => malSection(each)).join(""),
      [`${folder}/dmarch.ini`]: seqnos.map((each) => archiveSection(seqno, each)).join(""),
    };
    const read = async (path: string) => (contents[path] ? { path, bytes: Buffer.from(edit(contents[path]), "latin1"), encoding } : null);
    return readNodeFiles(read, { dcrIni: "/home/data/dmdcr.ini", dmIni: `${folder}/dm.ini` });
  };
  const { config } = parseConfig(parseIni(edit(example.dcrConfigIni(layout, seqnos)), "dcr"));
  const tablespaces = logSeqnos.map((node) => ({ name: "RLOG", node, paths: [`+DMLOG/DSC${node}_01.log`, `+DMLOG/it's${node}.log`] }));
  const request = { config, control: { tablespaces } as unknown as ControlFile, logSizeMb: 256, host, serviceHost: "192.168.56.103" };
  return { config, ...planAddition({ ...request, nodes: await Promise.all(seqnos.map(nodeOf)), modelSeqno: seqnos[0] ?? 0 }) };
}

function named(files: readonly FileContent[] = [], name: string): FileContent {
  const file = files.find(({ path }) => path.endsWith(`/${name}`));
  if (file === undefined) throw new Error(`${name} is not written`);
  return file;
}
const contentOf = (file: FileContent) => Buffer.from(file.bytes).toString("latin1");

test("the new node follows its model", async () => {
  const { config, ownFiles, registryFile, ...addition } = await plan();
  expect(addition).toMatchObject({
    seqno: 2,
    dmIni: "/home/data/dsc2_config/dm.ini",
    logStatement: "alter database add node logfile '+DMLOG/DSC2_01.log' size 256, '+DMLOG/DSC2_it''s0.log' size 256",
    endpoints: {
      CSS: { name: "CSS2", port: 9341 },
      ASM: { name: "ASM2", host: "10.0.2.103", shmKey: 93362 },
      DB: { name: "DSC2", host: "" },
    },
  });
  expect(contentOf(named(ownFiles, "dmdcr.ini"))).toBe(example.nodeDcrIni(layout, 2));
  expect(contentOf(named(ownFiles, "dm.ini"))).toContain("config_path\t=\t/home/data/dsc2_config\t#own\ninstance_name = DSC2\n");
  expect(contentOf(named(addition.monitorFiles.get(1), "dmcssm.ini"))).toBe(`${example.monitorIni([0, 1])}CSSM_CSS_IP = 10.0.2.103:9341\n`);
  expect(extensionOf(config, parseConfig(iniOf(registryFile)).config).seqno).toBe(2);
});

test("all nodes agree on every address and archive", async () => {
  const { ownFiles, peerFiles, registryFile } = await plan();
  const { endpoints } = groupOf(parseConfig(iniOf(registryFile)).config, "DB");
  for (const [seqno, files] of [...peerFiles, [2, ownFiles] as const]) {
    expect(malFingerprint(malIniOf(iniOf(named(files, "dmmal.ini"))))).toBe(
      "DSC0=10.0.2.101:9340,DSC1=10.0.2.102:9341,DSC2=10.0.2.103:9340",
    );
    expect(malFingerprint(malIniOf(iniOf(named(files, "dmasvrmal.ini"))))).toContain("ASM2=10.0.2.103:7236");
    const archives = [...archivesOf(iniOf(named(files, "dmarch.ini")), endpoints, seqno).values()];
    expect(archives.map(({ folder, fileMb }) => `${folder} ${fileMb}`)).toEqual([
      "+DMDATA/arch0 128",
      "+DMDATA/arch1 128",
      "+DMDATA/DSC2_arch0 128",
    ]);
  }
});

test("a running node's file keeps its bytes: GBK, CRLF and a last line without an end", async () => {
  const edit = (content: string) => `#\xd7\xa2\xca\xcd\n${content.trimEnd()}`.replaceAll("\n", "\r\n");
  const { peerFiles, ownFiles } = await plan({ edit, encoding: "gb18030" });
  const added = "\r\n[mal_inst2]\r\nMAL_INST_NAME = DSC2\r\nMAL_HOST = 10.0.2.103\r\nMAL_PORT = 9340\r\n";
  expect(contentOf(named(peerFiles.get(1), "dmmal.ini"))).toBe(edit(malSection(0) + malSection(1)) + added);
  expect(contentOf(named(ownFiles, "dm.ini"))).toMatch(/^#\xd7\xa2\xca\xcd\r\n/);
  await expect(plan({ edit })).rejects.toThrow("/home/data/dmdcr.ini: not valid UTF-8");
});

test("a removed node's seqno, redo log and sections are taken over", async () => {
  const edit = (content: string) => (content.startsWith("[mal_inst") ? content + malSection(1, "10.9.9.9") : content);
  const { seqno, logStatement, peerFiles } = await plan({ seqnos: [0, 2], logSeqnos: [0, 1, 2], host: "10.0.2.200", edit });
  expect({ seqno, logStatement }).toEqual({ seqno: 1, logStatement: null });
  expect(malFingerprint(malIniOf(iniOf(named(peerFiles.get(2), "dmmal.ini"))))).toContain("DSC1=10.0.2.200:9340");
  expect(await plan({ seqnos: [1, 2], host: "10.0.2.101" })).toMatchObject({ seqno: 0, endpoints: { DB: { name: "DSC0" } } });
});

test("names keep their width and their offset", async () => {
  const edit = (content: string) =>
    content.replaceAll(/\b(CSS|ASM|DSC)(\d)\b/g, (_, stem: string, digit: string) => `${stem}0${Number(digit) + 1}`);
  expect(Object.values((await plan({ edit })).endpoints).map(({ name }) => name)).toEqual(["CSS03", "ASM03", "DSC03"]);
});

test("the model's listening address is not copied, and its key must exist on the new host", async () => {
  const edit = (content: string) =>
    content.replace("ARCH_INI", "LISTEN_IP = 192.168.56.101\nSSL_CERT = /dsc0.crt\nSSL_KEY = /key\nARCH_INI");
  const { ownFiles, neededPaths } = await plan({ edit });
  expect(contentOf(named(ownFiles, "dm.ini"))).toContain("LISTEN_IP = 192.168.56.103\n");
  expect(neededPaths).toEqual(["/dsc2.crt", "/key"]);
});

test.each([
  [{ seqnos: example.seqnosUpTo(8) }, "already has 8 nodes"],
  [{ host: "10.0.2.101" }, "both have DCR_EP_PORT 9341"],
  [{ host: "x\nDCR_OGUID = 1" }, "is not a host name"],
])("%j is refused", async (variant, message) => {
  await expect(plan(variant)).rejects.toThrow(message);
});
