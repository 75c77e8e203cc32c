/** dmarch.ini. Archives are on the shared disks, so a REMOTE section only says where a peer keeps its own. */
import { type IgnorableKeys, type Ini, type IniSection, refuseUnread, sameName } from "../config/ini.ts";
import type { Endpoint } from "../dcr/core/cluster-config.ts";
import { errors } from "../errors.ts";
import { text } from "../text.ts";
import { asmPathOf } from "./dm-ini.ts";

export interface Archive {
  readonly folder: string;
  readonly fileMb: number;
  /** 0 for no limit. */
  readonly spaceMb: number;
}

const ignorable: IgnorableKeys = {
  "ARCH_LOCAL_SHARE_CHECK|ARCH_FLUSH_BUF_SIZE": "harmless",
  "ARCH_LOCAL_SHARE|ARCH_HANG_FLAG": ["1"],
  ARCH_RESERVE_TIME: ["0"],
};

/** By seqno. Every node is needed, because a survivor archives the last redo of a node that is lost. */
export function archivesOf(ini: Ini, endpoints: readonly Endpoint[], ownSeqno: number): Map<number, Archive> {
  const all = ini.sections.map(sectionOf);
  refuseUnread(ini, ignorable);
  const archiveOf = ({ name, seqno }: Endpoint): [number, Archive] => {
    const type = seqno === ownSeqno ? "LOCAL" : "REMOTE";
    const [found, extra] = all.filter(({ peer }) => (type === "LOCAL" ? peer === null : sameName(peer ?? "", name)));
    if (found === undefined || extra !== undefined)
      throw errors.badIni(ini.file, text(`${name} needs exactly one ${type} section`, `${name} 需要且只能有一个 ${type} 归档`));
    return [seqno, found.archive];
  };
  return new Map(endpoints.map(archiveOf));
}

/** `peer` is null for this node's own archive. */
function sectionOf(section: IniSection): { readonly peer: string | null; readonly archive: Archive } {
  const type = section.required("ARCH_TYPE").toUpperCase();
  if (type !== "LOCAL" && type !== "REMOTE") throw section.problem("ARCH_TYPE", text("must be LOCAL or REMOTE", "必须是 LOCAL 或 REMOTE"));
  const archive = {
    folder: asmPathOf(section, type === "LOCAL" ? "ARCH_DEST" : "ARCH_INCOMING_PATH"),
    fileMb: section.integer("ARCH_FILE_SIZE", { min: 64, max: 2048, default: 1024 }),
    spaceMb: section.integer("ARCH_SPACE_LIMIT", { min: 0, max: 2 ** 31 - 1, default: 0 }),
  };
  return { peer: type === "LOCAL" ? null : section.required("ARCH_DEST"), archive };
}
