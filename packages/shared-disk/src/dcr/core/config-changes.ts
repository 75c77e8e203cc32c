/** Which changes of the configuration `extend`, `import` and `shrink` may make. */
import { dcrErrors } from "../errors.ts";
import { type ClusterConfig, type GroupType, groupOf, type OtherSettings, seqnosOf } from "./cluster-config.ts";
import { endpointSettings, groupSettings, topSettings } from "./format-config.ts";
import type { Resize } from "./view.ts";

interface Difference {
  readonly owner: string;
  readonly key: string;
  readonly before: string;
  readonly after: string;
}

const fixedKeys = new Set(["DCR_VTD_PATH", "DCR_DISK_LOAD_PATH", "DCR_GRP_NAME", "DCR_EP_NAME"]);

/** Throws unless `next` is `current` with one more node. */
export function extensionOf(current: ClusterConfig, next: ClusterConfig): Resize {
  refuse(differences(current, next)[0]);
  const [seqno = -1] = addedSeqnos(current, next, "CSS");
  for (const { type, name } of next.groups) {
    const added = addedSeqnos(current, next, type);
    if (added.length !== 1 || added[0] !== seqno) throw dcrErrors.notOneNode(name, added.join());
  }
  return { kind: "extend", seqno, config: next };
}

export function removalOf(current: ClusterConfig, seqno: number): Resize {
  const groups = current.groups.map((group) => ({ ...group, endpoints: group.endpoints.filter((each) => each.seqno !== seqno) }));
  return { kind: "shrink", seqno, config: { ...current, groups } };
}

export function checkImport(current: ClusterConfig, next: ClusterConfig): void {
  for (const { type, name } of current.groups) {
    const before = seqnosOf(current, type).join();
    const after = seqnosOf(next, type).join();
    if (before !== after) refuse({ owner: name, key: "DCR_GRP_EP_ARR", before, after });
  }
  refuse(differences(current, next).find(({ key }) => fixedKeys.has(key)));
}

export function isSameConfig(left: ClusterConfig, right: ClusterConfig): boolean {
  return differences(left, right).length === 0 && differences(right, left).length === 0;
}

function refuse(difference: Difference | undefined): void {
  if (difference) throw dcrErrors.settingChanged(difference.owner, difference.key, difference.before, difference.after);
}

function addedSeqnos(current: ClusterConfig, next: ClusterConfig, type: GroupType): number[] {
  return seqnosOf(next, type).filter((seqno) => !seqnosOf(current, type).includes(seqno));
}

/** Ignores endpoints that only `next` has. */
function differences(current: ClusterConfig, next: ClusterConfig): Difference[] {
  const found = compare("DCR", topSettings(current), topSettings(next));
  for (const group of current.groups) {
    const other = groupOf(next, group.type);
    found.push(...compare(group.name, groupSettings(group), groupSettings(other)));
    for (const endpoint of group.endpoints) {
      const twin = other.endpoints.find(({ seqno }) => seqno === endpoint.seqno);
      found.push(
        ...compare(`${group.name}[${endpoint.seqno}]`, endpointSettings(group, endpoint), twin ? endpointSettings(other, twin) : {}),
      );
    }
  }
  return found;
}

function compare(owner: string, before: OtherSettings, after: OtherSettings): Difference[] {
  return Object.keys({ ...before, ...after })
    .filter((key) => before[key] !== after[key])
    .map((key) => ({ owner, key, before: before[key] ?? "", after: after[key] ?? "" }));
}
