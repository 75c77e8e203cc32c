/** dmcssm.ini: the monitor's settings. */
import { posix } from "node:path";
import { text } from "../text.ts";
import { type Address, parseAddress } from "./address.ts";
import { type Ini, refuseUnread } from "./ini.ts";

export interface CssmIni {
  readonly oguid: number;
  readonly addresses: readonly Address[];
  readonly logPath: string;
  readonly logFileMb: number;
  /** 0 for no limit. */
  readonly logSpaceMb: number;
}

export function cssmIniOf({ file, top, sections }: Ini): CssmIni {
  const written = top.all("CSSM_CSS_IP");
  const addresses = (written.length === 0 ? [top.required("CSSM_CSS_IP")] : written).map((value) => {
    const address = parseAddress(value);
    if (address === null) throw top.problem("CSSM_CSS_IP", text(`"${value}" is not IP:PORT`, `"${value}" 不是 IP:PORT 格式`), value);
    return address;
  });
  const isUnlimited = top.integer("CSSM_LOG_SPACE_LIMIT", { min: 0, max: 4096, default: 0 }) === 0;
  const settings = {
    oguid: top.integer("CSSM_OGUID", { min: 1, max: Number.MAX_SAFE_INTEGER }),
    addresses,
    logPath: top.optional("CSSM_LOG_PATH") ?? posix.dirname(file),
    logFileMb: top.integer("CSSM_LOG_FILE_SIZE", { min: 16, max: 2048, default: 64 }),
    logSpaceMb: isUnlimited ? 0 : top.integer("CSSM_LOG_SPACE_LIMIT", { min: 256, max: 4096 }),
  };
  refuseUnread({ top, sections }, { CSSM_MESSAGE_CHECK: "harmless" });
  return settings;
}
