import { isSameName } from "../dcr/core/cluster-config.ts";
import type { Control } from "./control.ts";
import { type Catalog, firstDataMb, type GroupDisk } from "./core/catalog.ts";
import { addEntry } from "./core/paths.ts";
import { checkRoom, failDisks, freeMbOf } from "./core/placement.ts";
import type { LabeledDisk } from "./data-disks.ts";
import { asmErrors } from "./errors.ts";
import { isOpen } from "./file-calls.ts";
import type { ControlCalls, Handlers, NewDisk } from "./protocol.ts";

type GroupCalls = Pick<
  ControlCalls,
  "groupNames" | "catalog" | "disks" | "createGroup" | "dropGroup" | "changeDisks" | "setOnline" | "reportFailure"
>;

const groupsMax = 124;

export function groupCalls(control: Control): Handlers<GroupCalls> {
  const { store, world } = control;
  return {
    groupNames: () => store.names(),
    catalog: ({ group }) => store.get(group),
    disks: () => control.disks.scan(),
    createGroup: ({ group, copyCount, disks }) => createGroup(control, group, copyCount, disks),
    dropGroup: async ({ group }) => {
      using _lock = await store.lock();
      if (!(await store.names()).includes(group)) throw asmErrors.noGroup(group);
      if (await isOpen(control, `+${group}`)) throw asmErrors.groupInUse(group);
      await store.drop(group);
    },
    changeDisks: ({ group, add, drop }) => store.change(group, (draft) => changeDisks(control, draft, add, drop)),
    setOnline: ({ group, disk, isOnline }) =>
      store.change(group, async (draft) => {
        const member = await memberOf(control, draft, disk);
        if (!isOnline) return failDisks(draft, [member.key]);
        await checkShared(control, member);
        member.isFailed = false;
      }),
    reportFailure: ({ group, key, life }) =>
      store.change(group, (draft) => {
        if (!draft.disks.some((disk) => disk.key === key && disk.life === life)) return;
        world.log.error("a client cannot use an ASM disk", { group, disk: key });
        failDisks(draft, [key]);
      }),
  };
}

async function createGroup(control: Control, name: string, copyCount: number, disks: readonly NewDisk[]): Promise<void> {
  const { store, world } = control;
  if (!/^[A-Z_][A-Z\d_$]{0,31}$/.test(name) || ["DCR", "VOTE", "SYS"].includes(name)) throw asmErrors.badName(name);
  using _lock = await store.lock();
  const names = await store.names();
  if (names.includes(name)) throw asmErrors.groupExists(name);
  if (names.length >= groupsMax) throw asmErrors.tooManyGroups();
  const ids = new Set<number>();
  for (const other of names) ids.add((await store.mount(other)).id);
  let id = 0;
  while (ids.has(id)) id++;
  const catalog: Catalog = { name, id, copyCount, generation: 0, nextDiskId: 0, disks: [], entries: [] };
  addEntry(catalog, `+${name}`, true, world.clock.nowMs());
  await changeDisks(control, catalog, disks, []);
  await store.commit(catalog);
}

/** A disk that replaces another inherits its failure group. Nothing is written until every check has passed. */
async function changeDisks(control: Control, draft: Catalog, add: readonly NewDisk[], drop: readonly string[]): Promise<void> {
  const leaving = await Promise.all(drop.map((disk) => memberOf(control, draft, disk)));
  for (const disk of leaving) {
    // Clients of an unmirrored group do not ask whether their data has moved.
    if (draft.copyCount === 1 && freeMbOf(draft, disk) < disk.sizeMb - firstDataMb) throw asmErrors.lastCopy(disk.path);
    disk.isLeaving = true;
  }
  const joining: LabeledDisk[] = [];
  for (const { path, failGroup = leaving[0]?.failGroup } of add) {
    const found = await freeDiskAt(control, path);
    const { name, sizeMb } = found.label;
    if (draft.disks.some((disk) => isSameName(disk.name, name))) throw asmErrors.duplicateName(name);
    const state = { life: 0, isFailed: false, isLeaving: false };
    draft.disks.push({ id: draft.nextDiskId++, key: found.key, name, path, sizeMb, failGroup: failGroup ?? name, ...state });
    joining.push(found);
  }
  checkRoom(draft);
  for (const disk of joining) await control.store.assign(disk, draft.name);
}

async function freeDiskAt(control: Control, path: string): Promise<LabeledDisk> {
  const found = (await control.disks.scan()).find((disk) => disk.path === path);
  if (found?.label.kind !== "DATA") throw asmErrors.badDisk(path);
  const { group } = found.label;
  if ((await control.store.names()).includes(group)) {
    if ((await control.store.mount(group)).disks.some(({ key }) => key === found.key)) throw asmErrors.diskUsed(path);
    // A client with an outdated layout may still write to a disk that has left.
    if (await isOpen(control, `+${group}`)) throw asmErrors.diskHasLeft(path, group);
  }
  await checkShared(control, found);
  return found;
}

async function checkShared({ askAll }: Control, { key, path }: LabeledDisk | GroupDisk): Promise<void> {
  const lacking = [...(await askAll("diskKeys"))].filter(([, keys]) => !keys.includes(key)).map(([seqno]) => seqno);
  if (lacking.length > 0) throw asmErrors.diskNotShared(path, lacking.join(", "));
}

/** Devices may have been renumbered, so a disk goes by the path that it has now. */
async function memberOf({ disks }: Control, catalog: Catalog, nameOrPath: string): Promise<GroupDisk> {
  const present = (await disks.scan()).find(({ path }) => path === nameOrPath);
  const member =
    catalog.disks.find(({ key, name }) => key === present?.key || isSameName(name, nameOrPath)) ??
    catalog.disks.find(({ path, isFailed }) => path === nameOrPath && (isFailed || !present));
  if (member === undefined) throw asmErrors.notMember(nameOrPath, catalog.name);
  return member;
}
