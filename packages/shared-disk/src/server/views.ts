/** The V$ views of the instance and the cluster's configuration. */
import { builtFrom } from "@skein/base";
import { type EngineTable, integerField as integer, textField as text } from "@skein/sql";
import { dbVersion, logSetOf, tablespaceIds } from "../database/control-file.ts";
import { parameterNames, parameters } from "../database/dm-ini.ts";
import { findFile } from "../database/shared-files.ts";
import { asmViews } from "./asm-views.ts";
import type { Instance, NodeReport, Setup } from "./instance.ts";
import { latchViews } from "./latch-views.ts";
import { transactionViews } from "./transaction-views.ts";
import { view } from "./view.ts";

export function viewsOf(instance: Instance): Record<string, EngineTable> {
  return {
    // Clients read it when they log in.
    V$INSTANCE: { ...instanceView(instance, () => [instance.report()]), isPublic: true },
    GV$INSTANCE: instanceView(instance, () => instance.allReports()),
    V$RLOGFILE: logFileView(instance),
    ...transactionViews(instance),
    ...latchViews(instance),
    ...asmViews(instance),
    ...clusterViews(instance.setup),
    ...settingViews(instance.setup),
  };
}

const roleOf = (isControl: boolean) => (isControl ? "Control Node" : "Normal Node");

function instanceView(instance: Instance, nodes: () => NodeReport[] | Promise<NodeReport[]>): EngineTable {
  return view(nodes, {
    NAME: text((node) => node.name),
    INSTANCE_NAME: text((node) => node.name),
    INSTANCE_NUMBER: integer((node) => node.seqno + 1),
    HOST_NAME: text((node) => node.hostName),
    SVR_VERSION: text("Skein Database Server V8"),
    DB_VERSION: text(`DB Version: 0x${dbVersion.toString(16)}`),
    START_TIME: text((node) => instance.setup.tool.localTime(node.startedAtMs).slice(0, 19)),
    STATUS$: text((node) => node.status),
    MODE$: text(() => instance.control.mode),
    OGUID: integer(0),
    DSC_SEQNO: integer((node) => node.seqno),
    DSC_ROLE: text((node) => roleOf(instance.view.control === node.seqno)),
    BUILD_VERSION: text(() => builtFrom().commit),
    BUILD_TIME: text(() => builtFrom().time),
  });
}

function logFileView(instance: Instance): EngineTable {
  const { files, setup } = instance;
  const own = () => logSetOf(instance.control, setup.dcrIni.seqno);
  const describe = async (path: string, id: number) => ({ path, id, bytes: (await findFile(files, path))?.sizeBytes });
  return view(() => Promise.all((own()?.paths ?? []).map(describe)), {
    GROUP_ID: integer(tablespaceIds.RLOG),
    FILE_ID: integer((file) => file.id),
    PATH: text((file) => file.path),
    CLIENT_PATH: text((file) => file.path),
    CREATE_TIME: text(() => own()?.createdAt),
    RLOG_SIZE: integer((file) => file.bytes),
  });
}

function clusterViews({ member, dcrIni }: Setup): Record<string, EngineTable> {
  const endpoints = () => member.config.groups.flatMap((group) => group.endpoints.map((each) => ({ ...each, group: group.name })));
  return {
    V$DSC_EP_INFO: view(() => member.peers(), {
      EP_NAME: text((peer) => peer.name),
      EP_SEQNO: integer((peer) => peer.seqno),
      EP_GUID: integer((peer) => peer.guid),
      EP_TIMESTAMP: integer((peer) => peer.timestamp),
      EP_MODE: text((peer) => roleOf(peer.isControl)),
      EP_STATUS: text((peer) => (peer.isOk ? "OK" : "ERROR")),
    }),
    V$DCR_INFO: view(() => [member.config], {
      VERSION: integer(4100),
      N_GROUP: integer((config) => config.groups.length),
      VTD_PATH: text((config) => config.votingPath),
      UDP_FLAG: integer(0),
      UDP_OGUID: integer((config) => config.oguid),
      DCR_PATH: text(dcrIni.dcrPaths.join(",")),
    }),
    V$DCR_GROUP: view(() => member.config.groups, {
      GROUP_TYPE: text((group) => group.type),
      GROUP_NAME: text((group) => group.name),
      N_EP: integer((group) => group.endpoints.length),
      DSKCHK_CNT: integer((group) => group.diskCheckSeconds),
      NETCHK_TIME: integer((group) => Number.parseInt(group.other["DCR_GRP_NETCHK_TIME"] ?? "", 10) || 0),
    }),
    V$DCR_EP: view(endpoints, {
      GROUP_NAME: text((each) => each.group),
      EP_NAME: text((each) => each.name),
      EP_SEQNO: integer((each) => each.seqno),
      EP_HOST: text((each) => each.host),
      EP_PORT: integer((each) => each.port),
      UDP_PORT: integer(0),
      SHM_KEY: integer((each) => each.shmKey),
      SHM_SIZE: integer((each) => each.shmSizeMb),
      ASM_LOAD_PATH: text((each) => each.loadPath),
    }),
  };
}

function settingViews({ ini, dcrIni }: Setup): Record<string, EngineTable> {
  return {
    V$DMDCR_INI: view(() => dcrIni.entries, { NAME: text((entry) => entry.key), VALUE: text((entry) => entry.value) }),
    V$DM_INI: view(() => parameterNames, {
      PARA_NAME: text((name) => name),
      PARA_VALUE: integer((name) => ini.values[name]),
      MIN_VALUE: integer((name) => parameters[name].min),
      MAX_VALUE: integer((name) => parameters[name].max),
      DEFAULT_VALUE: integer((name) => parameters[name].default),
      DESCRIPTION: text((name) => parameters[name].description),
      SYNC_LEVEL: text((name) => (parameters[name].mustSync ? "MUST_SYNC" : "NO_SYNC")),
    }),
  };
}
