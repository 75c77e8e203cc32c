/** The configuration of the manual's example cluster, for any number of nodes. It has no password: the tools generate them. */

export interface ExampleLayout {
  readonly nodes: number;
  readonly isMirrored: boolean;
  readonly diskCheckSeconds: number;
  readonly logSizeMb: number;
  /** 0 turns automatic restarts off. */
  readonly restartSeconds: number;
}

export const example = { user: "SYSDBA", port: 5236, oguid: 63635, dcrIni: "/home/data/dmdcr.ini" } as const;

export const controlPath = "+DMDATA/data/dsc/dm.ctl";

export const innerHost = (seqno: number): string => `10.0.2.${101 + seqno}`;
export const outerHost = (seqno: number): string => `192.168.56.${101 + seqno}`;
export const configFolder = (seqno: number): string => `/home/data/dsc${seqno}_config`;
const logPaths = (seqno: number): string[] => [1, 2].map((file) => `+DMLOG/log/DSC${seqno}_log0${file}.log`);
export const seqnosUpTo = (count: number): number[] => Array.from({ length: count }, (_, seqno) => seqno);

const cssPort = (seqno: number) => [9341, 9343][seqno] ?? 9500;
const asmPort = (seqno: number) => [9349, 9351][seqno] ?? 9501;
export const dcrPath = ({ isMirrored }: ExampleLayout) => (isMirrored ? "/dev/raw" : "/dev/raw/raw1");

/** The sizes of raw1, raw2 and so on. */
export const diskSizesMb = ({ isMirrored }: ExampleLayout): number[] => [64, 64, 4096, 4096, ...(isMirrored ? [64, 4096, 4096] : [])];

export function dcrConfigIni(layout: ExampleLayout, seqnos: readonly number[]): string {
  const group = (type: string, name: string, settings: (seqno: number) => string) => `
[GRP]
DCR_GRP_TYPE = ${type}
DCR_GRP_NAME = GRP_${name}
DCR_GRP_N_EP = ${seqnos.length}
DCR_GRP_EP_ARR = {${seqnos.join(",")}}
DCR_GRP_DSKCHK_CNT = ${layout.diskCheckSeconds}
${seqnos.map((seqno) => `[GRP_${name}]\nDCR_EP_NAME = ${name}${seqno}\n${settings(seqno)}`).join("")}`;
  const address = (seqno: number, port: number) => `DCR_EP_HOST = ${innerHost(seqno)}\nDCR_EP_PORT = ${port}\n`;
  const disks = layout.isMirrored ? "DCR_DISK_LOAD_PATH = /dev/raw" : "DCR_VTD_PATH = /dev/raw/raw2";
  const loadPath = layout.isMirrored ? "" : "DCR_EP_ASM_LOAD_PATH = /dev/raw\n";
  return [
    `DCR_N_GRP = 3\n${disks}\nDCR_OGUID = ${example.oguid}\n`,
    group("CSS", "CSS", (seqno) => address(seqno, cssPort(seqno))),
    group("ASM", "ASM", (seqno) => `DCR_EP_SHM_KEY = ${93360 + seqno}\nDCR_EP_SHM_SIZE = 20\n${address(seqno, asmPort(seqno))}${loadPath}`),
    group("DB", "DSC", (seqno) => `DCR_EP_SEQNO = ${seqno}\nDCR_EP_PORT = ${example.port}\n`),
  ].join("");
}

/** The data disks come first, so that a second run is refused before it has touched the DCR. */
export function formatScript({ isMirrored }: ExampleLayout): string {
  if (isMirrored)
    return `#asm script file
create asmdisk '/dev/raw/raw3' 'LOG0'
create asmdisk '/dev/raw/raw4' 'DATA0'
create asmdisk '/dev/raw/raw6' 'LOG1'
create asmdisk '/dev/raw/raw7' 'DATA1'
create dcrvdisk '/dev/raw/raw1' 'dcrv0'
create dcrvdisk '/dev/raw/raw2' 'dcrv1'
create dcrvdisk '/dev/raw/raw5' 'dcrv2'
create system diskgroup asmdisk '/dev/raw/raw1','/dev/raw/raw2','/dev/raw/raw5' attribute config='/home/data/dmdcr_cfg.ini'
`;
  return `#asm script file
create asmdisk '/dev/raw/raw3' 'LOG0'
create asmdisk '/dev/raw/raw4' 'DATA0'
create dcrdisk '/dev/raw/raw1' 'dcr'
create votedisk '/dev/raw/raw2' 'vote'
init dcrdisk '/dev/raw/raw1' from '/home/data/dmdcr_cfg.ini'
init votedisk '/dev/raw/raw2' from '/home/data/dmdcr_cfg.ini'
`;
}

export function diskGroupScript({ isMirrored }: ExampleLayout): string {
  const disks = (first: number) =>
    isMirrored
      ? `normal redundancy failgroup 'A' asmdisk '/dev/raw/raw${first}' failgroup 'B' asmdisk '/dev/raw/raw${first + 3}'`
      : `asmdisk '/dev/raw/raw${first}'`;
  return `create diskgroup 'DMLOG' ${disks(3)}\ncreate diskgroup 'DMDATA' ${disks(4)}\n`;
}

export function asmMalIni(seqnos: readonly number[]): string {
  const section = (seqno: number) => `[MAL_INST${seqno + 1}]
MAL_INST_NAME = ASM${seqno}
MAL_HOST = ${innerHost(seqno)}
MAL_PORT = ${7236 + seqno}
`;
  return seqnos.map(section).join("");
}

export function nodeDcrIni(layout: ExampleLayout, seqno: number): string {
  return `DMDCR_PATH = ${dcrPath(layout)}
DMDCR_MAL_PATH = /home/data/dmasvrmal.ini
DMDCR_SEQNO = ${seqno}
DMDCR_ASM_RESTART_INTERVAL = ${layout.restartSeconds}
DMDCR_ASM_STARTUP_CMD = /opt/dmdbms/bin/dmasmsvr${layout.isMirrored ? "m" : ""} dcr_ini=${example.dcrIni}
DMDCR_DB_RESTART_INTERVAL = ${layout.restartSeconds}
DMDCR_DB_STARTUP_CMD = /opt/dmdbms/bin/dmserver path=${configFolder(seqno)}/dm.ini dcr_ini=${example.dcrIni}
`;
}

export function initIni(layout: ExampleLayout): string {
  const instance = (seqno: number) => `[DSC${seqno}]
config_path = ${configFolder(seqno)}
port_num = ${example.port}
mal_host = ${innerHost(seqno)}
mal_port = ${9340 + seqno}
log_path = ${logPaths(seqno).join("\nlog_path = ")}
`;
  return `db_name = dsc
system_path = +DMDATA/data
system = +DMDATA/data/dsc/system.dbf
system_size = 128
roll = +DMDATA/data/dsc/roll.dbf
roll_size = 128
main = +DMDATA/data/dsc/main.dbf
main_size = 128
ctl_path = ${controlPath}
ctl_size = 8
log_size = ${layout.logSizeMb}
dcr_path = ${dcrPath(layout)}
dcr_seqno = 0
${seqnosUpTo(layout.nodes).map(instance).join("")}`;
}

export function monitorIni(seqnos: readonly number[]): string {
  return `CSSM_OGUID = ${example.oguid}\n${seqnos.map((seqno) => `CSSM_CSS_IP = ${innerHost(seqno)}:${cssPort(seqno)}\n`).join("")}`;
}
