/** The configuration as settings: what `export` and `show config` print, and what two configurations are compared by. */
import { type ClusterConfig, type Endpoint, type GroupConfig, keptSettings, type OtherSettings } from "./cluster-config.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { ConfigFile } from "./parse-config.ts";
import type { Resize } from "./view.ts";

/** A node that waits for `extend node` is listed as an error node. */
export function configFileOf({ config, groups }: ClusterState, pending: Resize | null = null): ConfigFile {
  const added = pending ? [pending.seqno] : [];
  return { config: pending?.config ?? config, errors: { ASM: [...groups.ASM.errors, ...added], DB: [...groups.DB.errors, ...added] } };
}

export function formatConfig({ config, errors }: ConfigFile): string {
  const sections = config.groups.flatMap((group) => {
    const failed = errors[group.type] ?? [];
    const { DCR_GRP_TYPE = "", DCR_GRP_NAME = "", ...rest } = groupSettings(group);
    const head = {
      DCR_GRP_TYPE,
      DCR_GRP_NAME,
      DCR_GRP_N_EP: String(group.endpoints.length),
      DCR_GRP_EP_ARR: `{${group.endpoints.map(({ seqno }) => seqno).join()}}`,
      DCR_GRP_N_ERR_EP: String(failed.length),
      DCR_GRP_ERR_EP_ARR: `{${failed.join()}}`,
      ...rest,
    };
    return [`[GRP]\n${lines(head)}`, ...group.endpoints.map((endpoint) => `[${group.name}]\n${lines(endpointSettings(group, endpoint))}`)];
  });
  return [lines(topSettings(config)), ...sections].join("\n");
}

export function topSettings(config: ClusterConfig): OtherSettings {
  return given({
    DCR_N_GRP: config.groups.length,
    DCR_VTD_PATH: config.votingPath,
    DCR_DISK_LOAD_PATH: config.diskLoadPath,
    DCR_OGUID: config.oguid,
    ...keptSettings(config.other),
  });
}

export function groupSettings(group: GroupConfig): OtherSettings {
  return given({
    DCR_GRP_TYPE: group.type,
    DCR_GRP_NAME: group.name,
    DCR_GRP_DSKCHK_CNT: group.diskCheckSeconds,
    ...keptSettings(group.other),
  });
}

export function endpointSettings(group: GroupConfig, endpoint: Endpoint): OtherSettings {
  return given({
    DCR_EP_NAME: endpoint.name,
    DCR_EP_SEQNO: group.type === "DB" ? String(endpoint.seqno) : "",
    DCR_EP_SHM_KEY: endpoint.shmKey,
    DCR_EP_SHM_SIZE: endpoint.shmSizeMb,
    DCR_EP_HOST: endpoint.host,
    DCR_EP_PORT: endpoint.port,
    DCR_EP_ASM_LOAD_PATH: endpoint.loadPath,
    ...keptSettings(endpoint.other),
  });
}

function given(settings: Readonly<Record<string, string | number>>): OtherSettings {
  return Object.fromEntries(Object.entries(settings).flatMap(([key, value]) => (value ? [[key, String(value)]] : [])));
}

function lines(settings: OtherSettings): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key} = ${value}\n`)
    .join("");
}
