/** dm.ini: the settings of one instance. */
import { posix } from "node:path";
import { type IgnorableKeys, type Ini, type IniSection, type IntegerRange, off, portRange, refuseUnread } from "../config/ini.ts";
import { text } from "../text.ts";

interface Parameter extends IntegerRange {
  readonly default: number;
  /** Must be equal on all running nodes. */
  readonly mustSync?: boolean;
  readonly description: string;
}

const definitions = {
  BUFFER: { min: 8, max: 1_048_576, default: 1000, description: "page cache in MB" },
  MAX_SESSIONS: { min: 1, max: 65_000, default: 10_000, description: "client connections" },
  ISOLATION_LEVEL: {
    min: 1,
    max: 3,
    default: 1,
    mustSync: true,
    description: "1: read committed; 2: repeatable read; 3: serializable",
  },
  CTL_BAK_NUM: { min: 1, max: 100, default: 10, description: "copies of dm.ctl to keep" },
  ARCH_INI: { min: 0, max: 1, default: 0, mustSync: true, description: "1: archive the redo log as dmarch.ini says" },
} satisfies Record<string, Parameter>;

export type ParameterName = keyof typeof definitions;
export const parameters: Readonly<Record<ParameterName, Parameter>> = definitions;
export const parameterNames = Object.keys(definitions) as readonly ParameterName[];

export interface DmIni {
  readonly file: string;
  readonly instanceName: string;
  readonly controlPath: string;
  readonly controlBackupPath: string;
  readonly configPath: string;
  /** Overrides the port in the DCR. */
  readonly port: number | undefined;
  readonly listenHost: string | undefined;
  readonly tls: { readonly cert: string; readonly key: string } | null;
  readonly values: Readonly<Record<ParameterName, number>>;
}

/** The harmless ones size or tune parts of DM that this engine lacks. */
const ignorable: IgnorableKeys = {
  "SYSTEM_PATH|MAL_INI|TEMP_(PATH|SIZE)|BAK_PATH|TRACE_PATH": "harmless",
  "MAX_OS_MEMORY|MEMORY_(POOL|N_POOLS|TARGET|EXTENT_SIZE)|MAX_BUFFER|KEEP|RECYCLE|(HUGE_)?BUFFER_POOLS|RECYCLE_POOLS|HUGE_BUFFER":
    "harmless",
  "(FAST_POOL|FAST_ROLL)_PAGES|(SORT|HJ|HAGR|DICT|RLOG)_(BUF|BUF_GLOBAL|BLK)_SIZE|(CACHE|VM|SESS|RLOG)_POOL_(SIZE|TARGET)": "harmless",
  "(WORKER|TASK)_THREADS|IO_THR_GROUPS|CKPT_(RLOG_SIZE|DIRTY_PAGES|INTERVAL|FLUSH_RATE|FLUSH_PAGES)|USE_PLN_POOL|ENABLE_MONITOR":
    "harmless",
  "DSC_(N_CTLS|N_POOLS|USE_SBT|TRX_CMT_LSN_SYNC|TRX_VIEW_SYNC|GBS_REVOKE_OPT|FREQ_INTERVAL|FREQ_CONFLICT|CRASH_RECV_POLICY|ENABLE_MONITOR)":
    "harmless",
  "ENABLE_(ENCRYPT|AUDIT|LOCAL_OSAUTH|REMOTE_OSAUTH)|SVR_LOG|PWD_POLICY|(MPP|TIMER|REP)_INI|DSC_HALT_SYNC|COMMIT_WRITE_NOWAIT": off,
  COMPATIBLE_MODE: ["4", "0"],
};

export function dmIniOf({ file, top, sections }: Ini): DmIni {
  const controlPath = asmPathOf(top, "CTL_PATH");
  const hasTls = (top.optional("SSL_CERT") ?? top.optional("SSL_KEY")) !== undefined;
  const ini = {
    file,
    instanceName: top.identifier("INSTANCE_NAME"),
    controlPath,
    controlBackupPath: asmPathOf(top, "CTL_BAK_PATH", top.optional("CTL_BAK_PATH") ?? `${posix.dirname(controlPath)}/ctl_bak`),
    configPath: top.path("CONFIG_PATH"),
    port: top.optionalInteger("PORT_NUM", portRange),
    listenHost: top.optional("LISTEN_IP"),
    tls: hasTls ? { cert: top.path("SSL_CERT"), key: top.path("SSL_KEY") } : null,
    values: Object.fromEntries(parameterNames.map((name) => [name, top.integer(name, parameters[name])])) as DmIni["values"],
  };
  refuseUnread({ top, sections }, ignorable);
  return ini;
}

/** Paths are written to ini files, where a blank could begin a comment. */
export function isAsmPath(path: string): boolean {
  return /^\+[^/\s]+(\/(?!\.\.?(\/|$))[^/\\\s]+)*$/.test(path);
}

export function asmPathOf(section: IniSection, key: string, written = section.required(key)): string {
  const path = written.replace(/\/$/, "");
  if (!isAsmPath(path)) throw section.problem(key, text("must be an ASM path, such as +DMDATA/data", "必须是 ASM 路径，例如 +DMDATA/data"));
  return path;
}
