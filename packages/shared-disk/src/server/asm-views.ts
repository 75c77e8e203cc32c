/** The V$ views of disk groups, disks and files. */
import { bigintType } from "@skein/expression";
import { type EngineTable, integerField as integer, textField as text } from "@skein/sql";
import { isCurrent, megabyte, redundancies, totalMb } from "../asm/core/catalog.ts";
import { repairMbOf } from "../asm/core/placement.ts";
import { listDisks } from "../asm/list-disks.ts";
import { malIniOf } from "../config/mal-ini.ts";
import { readIni } from "../config/read-ini.ts";
import type { Instance } from "./instance.ts";
import { absent, view } from "./view.ts";

/** The groups of the DCR, voting and DCRV disks, which hold no files. */
const systemGroupIds: Readonly<Record<string, number>> = { VOTE: 125, DCR: 126, SYS: 126 };

export function asmViews(instance: Instance): Record<string, EngineTable> {
  return { ...diskViews(instance), V$ASMFILE: fileView(instance), ...malViews(instance) };
}

function diskViews({ files, setup: { tool } }: Instance): Record<string, EngineTable> {
  const groups = async () => {
    const catalogs = await files.groups();
    const byName = Map.groupBy(listDisks(catalogs, await files.call("disks", {})), ({ group }) => group);
    return Array.from(byName, ([name, disks]) => {
      const catalog = catalogs.find((each) => each.name === name);
      const freeMb = disks.reduce((sum, { member }) => sum + (member?.freeMb ?? 0), 0);
      return { name, id: catalog?.id ?? systemGroupIds[name], disks, catalog, freeMb };
    });
  };
  const disks = async () =>
    (await groups()).flatMap(({ id, disks }) =>
      disks.map((disk, index) => ({ ...disk, groupId: id, id: disk.member?.id ?? (id === undefined ? -1 : index) })),
    );
  return {
    V$ASMATTR: view(() => [null], {
      AU_SIZE: integer(megabyte),
      EXTENT_SIZE: integer(1),
      LOCAL_CODE: text("UTF-8"),
      LOCAL_LANG: text(tool.language === "zh" ? "CN" : "EN"),
      USE_SHM: text("FALSE"),
      ...absent("EXTENT_ARR_SIZE AUTO_RBL_TIME FREE_EXTENTS_SIZE LRU_EXTENTS_SIZE"),
    }),
    V$ASMGROUP: view(async () => (await groups()).filter(({ id }) => id !== undefined), {
      GROUP_ID: integer((group) => group.id),
      GROUP_NAME: text((group) => group.name),
      N_DISK: integer((group) => group.disks.length),
      AU_SIZE: integer(megabyte),
      "EXTENT_SIZE(AU)": integer(1),
      TOTAL_SIZE: integer((group) => totalMb(group.disks)),
      FREE_SIZE: integer((group) => group.freeMb),
      TOTAL_FILE_NUM: integer(({ catalog }) => catalog?.entries.length ?? 0),
      TYPE: text(({ catalog }) => catalog && redundancies[catalog.copyCount - 1]),
      ...absent("REDO_SIZE(MB)"),
      RBL_STAT: text(({ catalog }) => (catalog && repairMbOf(catalog) > 0 ? "RUNNING" : "IDLE")),
      ...absent("RBL_PWR"),
      AU_SIZE_MB: integer(1),
      TOTAL_MB: integer((group) => totalMb(group.disks)),
      FREE_MB: integer((group) => group.freeMb),
    }),
    V$ASMDISK: view(disks, {
      GROUP_ID: integer((disk) => disk.groupId),
      DISK_ID: { type: bigintType, read: (disk) => disk.id },
      DISK_NAME: text((disk) => disk.name),
      DISK_PATH: text((disk) => disk.path),
      SIZE: integer((disk) => disk.sizeMb),
      ...absent("FREE_AUNO"),
      CREATE_TIME: text(({ label }) => label && tool.localTime(label.createdMs).slice(0, 19)),
      ...absent("MODIFY_TIME"),
      FAILGROUP_NAME: text(({ member }) => member?.failGroup),
      FREE_MB: integer(({ member }) => member?.freeMb),
      STATUS: text(({ member }) => member?.status ?? "NORMAL"),
      VERSION: integer(({ label }) => label?.version),
      ...absent("IS_DESTROYED"),
    }),
  };
}

function fileView({ files, setup: { tool } }: Instance): EngineTable {
  const entries = async () => (await files.groups()).flatMap((group) => group.entries.map((entry) => ({ ...entry, group })));
  return view(entries, {
    ...absent("FILE_ID"),
    TYPE: text((entry) => (entry.isFolder ? "DIRECTORY" : "FILE")),
    PATH: text((entry) => entry.path),
    SIZE_BYTES: integer((entry) => entry.sizeBytes),
    SIZE_TOTAL: integer((entry) => totalMb(entry.runs) * entry.group.copyCount * megabyte),
    CREATE_TIME: text((entry) => tool.localTime(entry.createdMs).slice(0, 19)),
    ...absent("MODIFY_TIME"),
    GROUP_ID: integer((entry) => entry.group.id),
    DISK_ID: integer((entry) => entry.runs[0]?.copies[0]?.disk),
    DISK_AUNO: integer((entry) => entry.runs[0]?.copies[0]?.atMb),
    AU_OFFSET: integer(0),
    REDUNDANCY: text((entry) => redundancies[entry.group.copyCount - 1]),
    STRIPED: integer(0),
    REDUNDANCY_LOWERED: text(({ runs, group }) => (runs.every(({ copies }) => copies.every((copy) => isCurrent(group, copy))) ? "N" : "Y")),
  });
}

function malViews({ setup: { tool, dcrIni } }: Instance): Record<string, EngineTable> {
  const mals = async () => (dcrIni.malPath === undefined ? [] : [malIniOf(await readIni(tool, dcrIni.malPath))]);
  return {
    V$ASM_MAL_SYS: view(mals, {
      N_SITE: integer((mal) => mal.instances.length),
      MAL_CHECK_INTERVAL: integer((mal) => mal.checkIntervalSeconds),
      MAL_CONN_FAIL_INTERVAL: integer((mal) => mal.connectFailSeconds),
    }),
    V$ASM_MAL_INI: view(async () => (await mals()).flatMap(({ instances }) => instances), {
      MAL_NAME: text((each) => each.section),
      MAL_INST_NAME: text((each) => each.name),
      MAL_HOST: text((each) => each.host),
      MAL_PORT: integer((each) => each.port),
      MAL_INST_HOST: text((each) => each.serviceHost),
      MAL_INST_PORT: integer((each) => each.servicePort),
      ...absent("MAL_LINK_MAGIC"),
    }),
  };
}
