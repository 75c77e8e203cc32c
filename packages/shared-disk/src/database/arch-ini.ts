/** dmarch.ini. Archives are on the shared disks, so a REMOTE section only says where a peer keeps its own. */
import { type Ini, type IniSection, sameName } from "../config/ini.ts";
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

/** By seqno. Every node is needed, because a survivor archives the last redo of a node that is lost. */
export function archivesOf({ file, sections }: Ini, endpoints: readonly Endpoint[], ownSeqno: number): Map<number, Archive> {
  const typeOf = (section: IniSection) => section.required("ARCH_TYPE").toUpperCase();
  const odd = sections.find((section) => !["LOCAL", "REMOTE"].includes(typeOf(section)));
  if (odd !== undefined) throw odd.problem("ARCH_TYPE", text("must be LOCAL or REMOTE", "必须是 LOCAL 或 REMOTE"));
  const archiveOf = ({ name, seqno }: Endpoint): [number, Archive] => {
    const type = seqno === ownSeqno ? "LOCAL" : "REMOTE";
    const [section, extra] = sections.filter(
      (each) => typeOf(each) === type && (type === "LOCAL" || sameName(each.required("ARCH_DEST"), name)),
    );
    if (section === undefined || extra !== undefined)
      throw errors.badIni(file, text(`${name} needs exactly one ${type} section`, `${name} 需要且只能有一个 ${type} 归档`));
    const folder = asmPathOf(section, type === "LOCAL" ? "ARCH_DEST" : "ARCH_INCOMING_PATH");
    const fileMb = section.integer("ARCH_FILE_SIZE", { min: 64, max: 2048, default: 1024 });
    return [seqno, { folder, fileMb, spaceMb: section.integer("ARCH_SPACE_LIMIT", { min: 0, max: 2 ** 31 - 1, default: 0 }) }];
  };
  return new Map(endpoints.map(archiveOf));
}
