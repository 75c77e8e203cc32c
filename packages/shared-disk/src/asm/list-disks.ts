import type { Catalog } from "./core/catalog.ts";
import { freeMbOf, stateOf } from "./core/placement.ts";
import type { LabeledDisk } from "./data-disks.ts";

export interface ListedDisk {
  readonly name: string;
  readonly path: string;
  readonly sizeMb: number;
  /** Empty for an unused disk. */
  readonly group: string;
  /** Undefined for a disk that is missing. */
  readonly label: LabeledDisk["label"] | undefined;
  /** For the disks of the given groups. */
  readonly member?: { readonly id: number; readonly failGroup: string; readonly freeMb: number; readonly status: string };
}

/** The disks of these groups, also missing ones, and then all other labelled disks. */
export function listDisks(groups: readonly Catalog[], present: readonly LabeledDisk[]): ListedDisk[] {
  const members = groups.flatMap((group) =>
    group.disks.map((disk) => {
      const { id, name, sizeMb, failGroup } = disk;
      const found = present.find(({ key }) => key === disk.key);
      const state = stateOf(group, disk);
      const member = { id, failGroup, freeMb: freeMbOf(group, disk), status: state === "NORMAL" && !found ? "OFFLINE" : state };
      return { name, path: found?.path ?? disk.path, sizeMb, group: group.name, label: found?.label, member };
    }),
  );
  const others = present
    .filter(({ key }) => !groups.some(({ disks }) => disks.some((disk) => disk.key === key)))
    .map(({ path, label }) => {
      const hasLeft = groups.some(({ name }) => name === label.group);
      const group = { DCR: "DCR", VOTE: "VOTE", DCRV: "SYS", DATA: hasLeft ? "" : label.group }[label.kind];
      return { name: label.name, path, sizeMb: label.sizeMb, group, label };
    });
  return [...members, ...others];
}
