/** The V$ views of disk groups, disks and files. */
import { type EngineTable, integerField as integer, textField as text } from "@skein/sql";
import { type Catalog, isCurrent, megabyte, redundancies, totalMb } from "../asm/core/catalog.ts";
import { freeMbOf, repairMbOf, stateOf } from "../asm/core/placement.ts";
import { malIniOf } from "../config/mal-ini.ts";
import { readIni } from "../config/read-ini.ts";
import type { Instance } from "./instance.ts";
import { view } from "./view.ts";

const freeMbIn = (group: Catalog) => group.disks.reduce((sum, disk) => sum + freeMbOf(group, disk), 0);

export function asmViews({ files, setup: { tool, dcrIni } }: Instance): Record<string, EngineTable> {
  const disks = async () => (await files.groups()).flatMap((group) => group.disks.map((disk) => ({ ...disk, group })));
  const entries = async () => (await files.groups()).flatMap((group) => group.entries.map((entry) => ({ ...entry, group })));
  const mals = async () => (dcrIni.malPath === undefined ? [] : [malIniOf(await readIni(tool, dcrIni.malPath))]);
  return {
    V$ASMATTR: view(() => [null], { AU_SIZE: integer(megabyte), EXTENT_SIZE: integer(1), USE_SHM: text("FALSE") }),
    V$ASMGROUP: view(() => files.groups(), {
      GROUP_ID: integer((group) => group.id),
      GROUP_NAME: text((group) => group.name),
      N_DISK: integer((group) => group.disks.length),
      AU_SIZE: integer(megabyte),
      TOTAL_SIZE: integer((group) => totalMb(group.disks)),
      FREE_SIZE: integer(freeMbIn),
      TOTAL_FILE_NUM: integer((group) => group.entries.length),
      TYPE: text((group) => redundancies[group.copyCount - 1]),
      RBL_STAT: text((group) => (repairMbOf(group) > 0 ? "RUNNING" : "IDLE")),
      AU_SIZE_MB: integer(1),
      TOTAL_MB: integer((group) => totalMb(group.disks)),
      FREE_MB: integer(freeMbIn),
    }),
    V$ASMDISK: view(disks, {
      GROUP_ID: integer((disk) => disk.group.id),
      DISK_ID: integer((disk) => disk.id),
      DISK_NAME: text((disk) => disk.name),
      DISK_PATH: text((disk) => disk.path),
      SIZE: integer((disk) => disk.sizeMb),
      FAILGROUP_NAME: text((disk) => disk.failGroup),
      FREE_MB: integer((disk) => freeMbOf(disk.group, disk)),
      STATUS: text((disk) => stateOf(disk.group, disk)),
    }),
    V$ASMFILE: view(entries, {
      TYPE: text((entry) => (entry.isFolder ? "DIRECTORY" : "FILE")),
      PATH: text((entry) => entry.path),
      SIZE_BYTES: integer((entry) => entry.sizeBytes),
      SIZE_TOTAL: integer((entry) => totalMb(entry.runs) * entry.group.copyCount * megabyte),
      CREATE_TIME: text((entry) => tool.localTime(entry.createdMs).slice(0, 19)),
      GROUP_ID: integer((entry) => entry.group.id),
      DISK_ID: integer((entry) => entry.runs[0]?.copies[0]?.disk),
      DISK_AUNO: integer((entry) => entry.runs[0]?.copies[0]?.atMb),
      REDUNDANCY: text((entry) => redundancies[entry.group.copyCount - 1]),
      REDUNDANCY_LOWERED: text(({ runs, group }) =>
        runs.every(({ copies }) => copies.every((copy) => isCurrent(group, copy))) ? "N" : "Y",
      ),
    }),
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
    }),
  };
}
