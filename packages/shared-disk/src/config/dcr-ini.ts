/** dmdcr.ini: which node this host is, and where the cluster's registry is. */
import { text } from "../text.ts";
import { type IgnorableKeys, type Ini, type IniEntry, type IniSection, nodeCountMax, portRange, refuseUnread } from "./ini.ts";

export interface DcrIni {
  readonly file: string;
  /** The DCR disk or, with mirrors, the folders that hold the DCRV disks. */
  readonly dcrPaths: readonly string[];
  readonly seqno: number;
  /** dmasvrmal.ini */
  readonly malPath: string | undefined;
  readonly restart: Readonly<Record<"ASM" | "DB", Restart>>;
  readonly autoOpenCheckSeconds: number | undefined;
  readonly linkCheckIp: string | undefined;
  /** Cuts a host off from the shared disks. It gets the host and the seqno as arguments. */
  readonly fenceCommand: string | undefined;
  readonly cssPort: number | undefined;
  readonly checkCssActive: boolean;
  readonly crashCheckOptCount: number;
  readonly entries: readonly IniEntry[];
}

export interface Restart {
  /** 0 turns automatic restarts off. */
  readonly intervalSeconds: number;
  readonly command: string | undefined;
}

const ignorable: IgnorableKeys = {
  "DMDCR_(ASM_TRACE_LEVEL|MESSAGE_CHECK|IPC_CONTROL|NEED_PRE_LOAD|AU_PRE_LOAD_NUM|ASM_MAX_FILE_OPEN)": "harmless",
  DMDCR_AUTO_RBL_TIME: ["0"],
};

export function dcrIniOf({ file, top, sections }: Ini): DcrIni {
  const settings = {
    file,
    dcrPaths: top.paths("DMDCR_PATH"),
    seqno: top.integer("DMDCR_SEQNO", { min: 0, max: nodeCountMax - 1 }),
    malPath: top.optional("DMDCR_MAL_PATH"),
    restart: { ASM: restartOf(top, "ASM"), DB: restartOf(top, "DB") },
    autoOpenCheckSeconds: top.optionalInteger("DMDCR_AUTO_OPEN_CHECK", { min: 30, max: 86400 }),
    linkCheckIp: top.optional("DMDCR_LINK_CHECK_IP"),
    fenceCommand: top.optional("DMDCR_FENCE_CMD"),
    cssPort: top.optionalInteger("DMDCR_CSS_PORT", portRange),
    checkCssActive: top.flag("DMDCR_CHECK_CSS_ACTIVE", false),
    crashCheckOptCount: top.integer("DMDCR_CRASH_CHECK_OPT_COUNT", { min: 0, max: 30, default: 0 }),
    entries: top.entries,
  };
  refuseUnread({ top, sections }, ignorable);
  return settings;
}

function restartOf(top: IniSection, type: "ASM" | "DB"): Restart {
  const key = `DMDCR_${type}_STARTUP_CMD`;
  const command = top.optional(key);
  if ((command?.length ?? 0) > 256) throw top.problem(key, text("is longer than 256 characters", "超过 256 个字符"));
  return { command, intervalSeconds: top.integer(`DMDCR_${type}_RESTART_INTERVAL`, { min: 0, max: 86400, default: 60 }) };
}
