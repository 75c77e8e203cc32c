/** Which changes of the configuration `extend`, `import` and `shrink` may make. */
import { type Text, text } from "../../text.ts";
import { dcrErrors } from "../errors.ts";
import { type ClusterConfig, endpointOf, type GroupType, groupOf, hostOf, type OtherSettings, seqnosOf } from "./cluster-config.ts";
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
    if (added.length === 0) throw dcrErrors.noNodeAdded(name);
    if (added.length !== 1 || added[0] !== seqno) throw dcrErrors.notOneNode(name, added.join());
  }
  return { kind: "extend", seqno, config: next };
}

/** Where the new node breaks a pattern that all the others follow. That is allowed, but more often a mistake. */
export function oddities({ config, seqno: added }: Resize): Text[] {
  const others = seqnosOf(config, "ASM").filter((seqno) => seqno !== added);
  const asm = (seqno: number) => endpointOf(config, "ASM", seqno);
  const hasOneHost = (seqno: number) => hostOf(config, "CSS", seqno) === hostOf(config, "ASM", seqno);
  const loadPaths = new Set(others.map((seqno) => asm(seqno)?.loadPath));
  const [usual] = loadPaths;
  const found: Text[] = [];
  if (others.every(hasOneHost) && !hasOneHost(added))
    found.push(text("its CSS and its ASM have different values of DCR_EP_HOST", "其 CSS 与 ASM 的 DCR_EP_HOST 不同"));
  if (loadPaths.size === 1 && asm(added)?.loadPath !== usual)
    found.push(text(`its DCR_EP_ASM_LOAD_PATH is not ${usual}`, `其 DCR_EP_ASM_LOAD_PATH 不是 ${usual}`));
  return found;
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
