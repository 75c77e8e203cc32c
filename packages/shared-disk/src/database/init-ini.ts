/** dminit.ini, and the files that dminit writes for each instance. */
import { Secret } from "@skein/base";
import {
  type IgnorableKeys,
  type Ini,
  type IniSection,
  identifierRule,
  isIdentifier,
  off,
  portRange,
  refuseUnread,
  sameName,
} from "../config/ini.ts";
import { nodesMax } from "../dcr/core/cluster-config.ts";
import { errors } from "../errors.ts";
import { text } from "../text.ts";
import { dataSpaceNames, logSizeRange } from "./control-file.ts";
import { asmPathOf, parameterNames, parameters } from "./dm-ini.ts";

export interface InitIni {
  readonly dbName: string;
  readonly folder: string;
  readonly controlPath: string;
  readonly dataFiles: readonly { readonly name: (typeof dataSpaceNames)[number]; readonly path: string; readonly sizeMb: number }[];
  readonly logSizeMb: number;
  readonly pageKb: number;
  /** 1 replaces a database that has never been opened, and 2 any. */
  readonly overwriteLevel: number;
  /** How many copies the disk groups of these files must keep. */
  readonly mirrors: readonly { readonly key: string; readonly count: number; readonly paths: readonly string[] }[];
  readonly dcrPaths: readonly string[];
  readonly dcrSeqno: number;
  /** Empty if it is to be generated. */
  readonly dbaPassword: Secret;
  readonly auditorPassword: Secret;
  readonly instances: readonly InitInstance[];
}

export interface InitInstance {
  readonly name: string;
  readonly configPath: string;
  readonly port: number;
  readonly malHost: string;
  readonly malPort: number;
  readonly logPaths: readonly string[];
}

const ignorable: IgnorableKeys = {
  "CTL_SIZE|EXTENT_SIZE|HUGE_PATH|ASM_PORT|PAGE_CHECK|(DATA|LOG)_STRIPING": "harmless",
  "CASE_SENSITIVE|RLOG_ENC_FLAG|RLOG_GEN_FOR_HUGE|PRIV_FLAG|ARCH_FLAG": off,
  "CHARSET|UNICODE_FLAG": ["1"],
  LENGTH_IN_CHAR: ["1", "Y"],
  TIME_ZONE: ["+00:00", "+0:00", "0"],
};

export function initIniOf({ file, top, sections }: Ini): InitIni {
  const dbName = top.optional("DB_NAME") === undefined ? "DAMENG" : top.identifier("DB_NAME");
  const folder = `${asmPathOf(top, "SYSTEM_PATH")}/${dbName}`;
  const pathOf = (key: string, name: string) => asmPathOf(top, key, top.optional(key) ?? `${folder}/${name}`);
  const pageKb = top.integer("PAGE_SIZE", { min: 4, max: 32, default: 8 });
  if (![4, 8, 16, 32].includes(pageKb)) throw top.problem("PAGE_SIZE", text("must be 4, 8, 16 or 32", "必须是 4、8、16 或 32"));
  const init = {
    dbName,
    folder,
    controlPath: pathOf("CTL_PATH", "dm.ctl"),
    dataFiles: dataSpaceNames.map((name) => ({
      name,
      path: pathOf(name, `${name}.DBF`),
      sizeMb: top.integer(`${name}_SIZE`, { min: 4, max: 2 ** 24, default: 128 }),
    })),
    logSizeMb: top.integer("LOG_SIZE", { ...logSizeRange, default: 256 }),
    pageKb,
    overwriteLevel: top.integer("AUTO_OVERWRITE", { min: 0, max: 2, default: 0 }),
    dcrPaths: top.paths("DCR_PATH"),
    dcrSeqno: top.integer("DCR_SEQNO", { min: 0, max: nodesMax - 1 }),
    dbaPassword: passwordOf(top.optional("SYSDBA_PWD") ?? ""),
    auditorPassword: passwordOf(top.optional("SYSAUDITOR_PWD") ?? ""),
    instances: sections.map(instanceOf),
  };
  const mirrors = Object.entries({
    CTL_MIRROR: [init.controlPath],
    DATA_MIRROR: init.dataFiles.map(({ path }) => path),
    LOG_MIRROR: init.instances.flatMap(({ logPaths }) => logPaths),
  }).map(([key, paths]) => ({ key, paths, count: top.integer(key, { min: 1, max: 3, default: 1 }) }));
  refuseUnread({ top, sections }, ignorable);
  requireDistinct({ ...init, mirrors }, file);
  return { ...init, mirrors };
}

export function sharedPathsOf(init: InitIni): string[] {
  return [init.controlPath, ...init.dataFiles.map(({ path }) => path), ...init.instances.flatMap(({ logPaths }) => logPaths)];
}

export const backupFolderOf = (init: InitIni): string => `${init.folder}/ctl_bak`;

export function renderDmIni(init: InitIni, instance: InitInstance): string {
  const settings = [
    ["CTL_PATH", init.controlPath],
    ["CTL_BAK_PATH", backupFolderOf(init)],
    ["SYSTEM_PATH", init.folder],
    ["CONFIG_PATH", instance.configPath],
    ["INSTANCE_NAME", instance.name],
    ["PORT_NUM", instance.port],
    ["MAL_INI", 1],
    ...parameterNames.map((name) => [name, `${String(parameters[name].default).padEnd(8)}#${parameters[name].description}`] as const),
  ] as const;
  return settings.map(([key, value]) => `${key.padEnd(16)}= ${value}\n`).join("");
}

export function renderMalIni({ instances }: InitIni): string {
  const section = ({ name, malHost, malPort }: InitInstance, index: number) =>
    `[mal_inst${index}]\nmal_inst_name = ${name}\nmal_host = ${malHost}\nmal_port = ${malPort}\n\n`;
  return instances.map(section).join("");
}

const passwordOf = (written: string) => new Secret(written.replace(/^"(.*)"$/, "$1"));

function instanceOf(section: IniSection): InitInstance {
  if (!isIdentifier(section.name)) throw section.problem("INSTANCE_NAME", identifierRule);
  const logPaths = section.all("LOG_PATH").map((path) => asmPathOf(section, "LOG_PATH", path));
  if (logPaths.length < 2) throw section.problem("LOG_PATH", text("must be given at least twice", "至少需要配置两个"));
  return {
    name: section.name,
    configPath: section.path("CONFIG_PATH"),
    port: section.integer("PORT_NUM", { ...portRange, default: 5236 }),
    malHost: section.host("MAL_HOST"),
    malPort: section.integer("MAL_PORT", portRange),
    logPaths,
  };
}

function requireDistinct(init: InitIni, file: string): void {
  const ofInstances = init.instances.flatMap(({ name, configPath, malHost, malPort }) => [name, configPath, `${malHost}:${malPort}`]);
  const values = [...sharedPathsOf(init), ...ofInstances];
  const repeated = values.find((value, index) => values.slice(0, index).some((earlier) => sameName(earlier, value)));
  if (repeated !== undefined) throw errors.badIni(file, text(`${repeated} is used twice`, `${repeated} 重复`));
}
