/** dmdcr_cfg.ini, with the rules that hold within the file. */
import { type IgnorableKeys, type Ini, type IniSection, portRange, refuseUnread, sameName } from "../../config/ini.ts";
import { text } from "../../text.ts";
import { dcrErrors } from "../errors.ts";
import {
  type ClusterConfig,
  type Endpoint,
  type GroupConfig,
  type GroupType,
  groupTypes,
  hostOf,
  keptSettings,
  nodesMax,
  type OtherSettings,
  seqnosOf,
} from "./cluster-config.ts";

export interface ConfigFile {
  readonly config: ClusterConfig;
  /** DCR_GRP_ERR_EP_ARR by group. Only `export` writes it. */
  readonly errors: Readonly<Partial<Record<GroupType, readonly number[]>>>;
}

const seqnoRange = { min: 0, max: nodesMax - 1 };
/** A mirrored cluster finds its voting and data disks by DCR_DISK_LOAD_PATH, and the count of failed nodes follows from their list. */
const ignorable: IgnorableKeys = { "DCR_(GRP_NETCHK_TIME|CHECK_PORT|VTD_PATH|EP_ASM_LOAD_PATH|GRP_N_ERR_EP)": "harmless" };
/** The state holds two configurations during a resize, and must fit its record. */
const configBytesMax = 8 * 1024;

export function parseConfig(ini: Ini): ConfigFile {
  const { top } = ini;
  const heads = ini.sections.filter((section) => sameName(section.name, "GRP"));
  if (top.integer("DCR_N_GRP", { min: 1, max: 16 }) !== heads.length)
    throw top.problem("DCR_N_GRP", text(`does not match the ${heads.length} [GRP] sections`, `与 [GRP] 的个数 ${heads.length} 不一致`));
  const isMirrored = top.optional("DCR_DISK_LOAD_PATH") !== undefined;
  const config: ClusterConfig = {
    oguid: top.integer("DCR_OGUID", { min: 1, max: Number.MAX_SAFE_INTEGER }),
    votingPath: isMirrored ? "" : top.path("DCR_VTD_PATH"),
    diskLoadPath: isMirrored ? top.paths("DCR_DISK_LOAD_PATH").join(",") : "",
    groups: heads.map((head) => parseGroup(ini, head, isMirrored)),
    other: otherSettings(top),
  };
  const stray = ini.sections.find((section) => !heads.includes(section) && !config.groups.some(({ name }) => sameName(name, section.name)));
  if (stray) throw stray.problem("DCR_EP_NAME", text("is in a section that no DCR_GRP_NAME names", "所在的节不属于任何 DCR_GRP_NAME"));
  checkNodes(config, ini.file);
  checkConflicts(config, ini.file);
  if (new TextEncoder().encode(JSON.stringify(config)).length > configBytesMax) throw dcrErrors.configTooLarge(ini.file);
  const errors = Object.fromEntries(heads.flatMap((head) => errorList(head, config)));
  refuseUnread(ini, ignorable);
  return { config, errors };
}

function typeOf(head: IniSection): GroupType {
  const type = groupTypes.find((each) => sameName(each, head.required("DCR_GRP_TYPE")));
  if (type === undefined) throw head.problem("DCR_GRP_TYPE", text("must be CSS, ASM or DB", "必须是 CSS、ASM 或 DB"));
  return type;
}

function parseGroup(ini: Ini, head: IniSection, isMirrored: boolean): GroupConfig {
  const type = typeOf(head);
  const name = head.identifier("DCR_GRP_NAME");
  const sections = endpointSections(ini, name);
  const count = sections.length;
  const mismatch = text(`does not match the ${count} [${name}] sections`, `与 ${count} 个 [${name}] 节不一致`);
  if (head.integer("DCR_GRP_N_EP", { min: 1, max: nodesMax }) !== count) throw head.problem("DCR_GRP_N_EP", mismatch);
  const seqnos = head.array("DCR_GRP_EP_ARR", seqnoRange) ?? [...sections.keys()];
  if (seqnos.length !== count || new Set(seqnos).size !== count) throw head.problem("DCR_GRP_EP_ARR", mismatch);
  const free = new Set(seqnos);
  const endpoints = sections.map((section, index) => {
    const given = section.optionalInteger("DCR_EP_SEQNO", seqnoRange);
    if (given !== undefined && type !== "DB") throw section.problem("DCR_EP_SEQNO", text("is for DB groups only", "仅用于 DB 组"));
    const seqno = given ?? seqnos[index] ?? index;
    if (!free.delete(seqno))
      throw section.problem("DCR_EP_SEQNO", text(`must be unique and in {${seqnos.join()}}`, `必须唯一且属于 {${seqnos.join()}}`));
    return parseEndpoint(section, { type, seqno, isMirrored });
  });
  return {
    type,
    name,
    diskCheckSeconds: head.integer("DCR_GRP_DSKCHK_CNT", { min: 5, max: 600, default: 60 }),
    endpoints: endpoints.sort((a, b) => a.seqno - b.seqno),
    other: otherSettings(head),
  };
}

function endpointSections({ sections }: Ini, name: string): IniSection[] {
  const found = sections.filter((section) => sameName(section.name, name));
  const apart = found.find((section, index) => index > 0 && sections[sections.indexOf(section) - 1] !== found[index - 1]);
  if (apart) throw apart.problem("DCR_EP_NAME", text("must follow the other endpoints of its group", "必须紧跟在本组其他节点之后"));
  return found;
}

function parseEndpoint(
  section: IniSection,
  { type, seqno, isMirrored }: { type: GroupType; seqno: number; isMirrored: boolean },
): Endpoint {
  return {
    name: section.identifier("DCR_EP_NAME"),
    seqno,
    host: type === "ASM" || section.optional("DCR_EP_HOST") !== undefined ? section.host("DCR_EP_HOST") : "",
    port: section.integer("DCR_EP_PORT", type === "DB" ? { ...portRange, default: 0 } : portRange),
    shmKey: section.integer("DCR_EP_SHM_KEY", { min: 1, max: 2 ** 32 - 1, default: 0 }),
    shmSizeMb: section.integer("DCR_EP_SHM_SIZE", { min: 10, max: 40_000, default: 0 }),
    loadPath: type === "ASM" && !isMirrored ? section.paths("DCR_EP_ASM_LOAD_PATH").join(",") : "",
    other: otherSettings(section),
  };
}

function otherSettings({ entries }: IniSection): OtherSettings {
  return keptSettings(Object.fromEntries(entries.map(({ key, value }) => [key, value])));
}

function errorList(head: IniSection, config: ClusterConfig): [GroupType, number[]][] {
  const errors = head.array("DCR_GRP_ERR_EP_ARR", seqnoRange);
  if (errors === undefined) return [];
  if (!errors.every((seqno) => seqnosOf(config, typeOf(head)).includes(seqno)))
    throw head.problem("DCR_GRP_ERR_EP_ARR", text("names a node that is not in the group", "包含不属于本组的节点"));
  return [[typeOf(head), errors]];
}

function checkNodes(config: ClusterConfig, file: string): void {
  for (const type of groupTypes)
    if (config.groups.filter((group) => group.type === type).length !== 1) throw dcrErrors.groupCount(file, type);
  const nodes = seqnosOf(config, "CSS");
  if (seqnosOf(config, "ASM").join() === nodes.join() && seqnosOf(config, "DB").every((seqno) => nodes.includes(seqno))) return;
  throw dcrErrors.unevenGroups(file, config.groups.map(({ name, type }) => `${name} {${seqnosOf(config, type).join()}}`).join(", "));
}

function checkConflicts(config: ClusterConfig, file: string): void {
  const owners = new Map<string, string>();
  const take = (setting: string, owner: string) => {
    const other = owners.get(setting);
    if (other !== undefined) throw dcrErrors.conflict(file, setting, other, owner);
    owners.set(setting, owner);
  };
  for (const group of config.groups) {
    take(`DCR_GRP_NAME ${group.name.toUpperCase()}`, group.type);
    for (const { name, seqno, port, shmKey } of group.endpoints) {
      const host = hostOf(config, group.type, seqno);
      take(`DCR_EP_NAME ${name.toUpperCase()}`, `${group.name}[${seqno}]`);
      if (port !== 0) take(`DCR_EP_PORT ${port} (${host})`, name);
      if (shmKey !== 0) take(`DCR_EP_SHM_KEY ${shmKey} (${host})`, name);
    }
  }
}
