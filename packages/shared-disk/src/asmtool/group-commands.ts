import { type Catalog, redundancies, totalMb } from "../asm/core/catalog.ts";
import { freeMbOf, nextRepair, repairMbOf } from "../asm/core/placement.ts";
import { asmErrors } from "../asm/errors.ts";
import { listDisks } from "../asm/list-disks.ts";
import type { NewDisk } from "../asm/protocol.ts";
import type { Values } from "../asmcmd/statement.ts";
import { errors } from "../errors.ts";
import { text } from "../text.ts";
import { listFiles } from "./file-commands.ts";
import type { Commands, Session } from "./session.ts";

const pollMs = 200;
const standstillMsMax = 300_000;
const disksForm =
  "[failgroup <name1>] asmdisk <paths1...> [[,] failgroup <name2> asmdisk <paths2...>] [[,] failgroup <name3> asmdisk <paths3...>]";
const groupIn = (values: Values) => values.one("group").toUpperCase();

const setOnline = (isOnline: boolean) => (session: Session, values: Values) =>
  session.client.call("setOnline", { group: groupIn(values), disk: values.one("disk"), isOnline });

export const groupCommands: Commands = {
  [`create diskgroup <group> [<level> redundancy] ${disksForm} [attribute au_size=<mb>]`]: [
    text(
      "create a disk group with one (external), two (normal) or three (high) copies; au_size has no effect",
      "创建单副本(external)、两副本(normal)或三副本(high)磁盘组；au_size 无作用",
    ),
    ({ client }, values) => {
      const level = values.one("level").toUpperCase() || "EXTERNAL";
      const copyCount = (redundancies as readonly string[]).indexOf(level) + 1;
      if (copyCount === 0) throw errors.syntax(`${level} redundancy`);
      return client.call("createGroup", { group: groupIn(values), copyCount, disks: newDisksIn(values) });
    },
  ],
  [`alter diskgroup <group> add ${disksForm}`]: [
    text("add space; a mirrored group needs a disk for each failure group", "添加磁盘；镜像磁盘组的每个故障组都需要磁盘"),
    ({ client }, values) => client.call("changeDisks", { group: groupIn(values), add: newDisksIn(values), drop: [] }),
  ],
  "alter diskgroup <group> drop asmdisk <disks...>": [
    text(
      "copy a disk's data to the others and remove it; without mirrors, it must be empty",
      "将数据复制到其余磁盘后删除该磁盘；无镜像时磁盘必须为空",
    ),
    ({ client }, values) => client.call("changeDisks", { group: groupIn(values), add: [], drop: values.list("disks") }),
  ],
  "alter diskgroup <group> replace asmdisk <disk> with <path>": [
    text("with mirrors: copy a disk's data to a new disk", "镜像环境: 将磁盘的数据复制到新磁盘"),
    ({ client }, values) =>
      client.call("changeDisks", { group: groupIn(values), add: [{ path: values.one("path") }], drop: [values.one("disk")] }),
  ],
  "alter diskgroup <group> offline asmdisk <disk>": [
    text("with mirrors: mark a disk as failed", "镜像环境: 将磁盘置为故障"),
    setOnline(false),
  ],
  "alter diskgroup <group> online asmdisk <disk>": [
    text("with mirrors: copy all data to a failed disk again", "镜像环境: 重新向故障磁盘复制全部数据"),
    setOnline(true),
  ],
  "wait diskgroup <group>": [
    text("wait until the group's data has been copied", "等待磁盘组的数据复制完成"),
    (session, values) => waitForRepair(session, groupIn(values)),
  ],
  "drop diskgroup <group>": [
    text("delete a disk group and its files", "删除磁盘组及其文件"),
    ({ client }, values) => client.call("dropGroup", { group: groupIn(values) }),
  ],
  "lsdg|df": [text("list the disk groups and their free space", "列出磁盘组及其剩余空间"), listGroups],
  lsdsk: [text("list the disks", "列出磁盘"), printDisks],
  lsattr: [
    text("list all files under the current directory", "列出当前目录下的所有文件"),
    (session) => listFiles(session, session.folder, "lr"),
  ],
  lsall: [
    text("list all disk groups, disks and files", "列出所有磁盘组、磁盘和文件"),
    async (session) => {
      await listGroups(session);
      await printDisks(session);
      await listFiles(session, "+", "lr");
    },
  ],
};

function newDisksIn(values: Values): NewDisk[] {
  return [1, 2, 3].flatMap((index) => {
    const failGroup = values.one(`name${index}`).toUpperCase();
    return values.list(`paths${index}`).flatMap((path) => (path ? [{ path, ...(failGroup && { failGroup }) }] : []));
  });
}

async function waitForRepair({ client, tool }: Session, group: string): Promise<void> {
  for (let generation = 0, stillMs = 0; stillMs < standstillMsMax; stillMs += pollMs) {
    const catalog = await client.call("catalog", { group });
    if (!nextRepair(catalog, 1) && !catalog.disks.some(({ isLeaving }) => isLeaving)) {
      const failed = catalog.disks.find(({ isFailed }) => isFailed);
      if (failed) throw asmErrors.diskFailed(failed.name);
      return;
    }
    if (catalog.generation !== generation) stillMs = 0;
    generation = catalog.generation;
    await tool.world.clock.sleep(pollMs, tool.signal);
  }
  throw asmErrors.repairStuck(group);
}

/** A group that is out of reach is reported, and does not hide the others. */
async function reachableGroups({ client, tool }: Session): Promise<Catalog[]> {
  const groups: Catalog[] = [];
  for (const group of await client.call("groupNames", {})) {
    try {
      groups.push(await client.call("catalog", { group }));
    } catch (error) {
      if (!asmErrors.noCurrentDisk.is(error)) throw error;
      tool.say(error.text);
    }
  }
  return groups;
}

async function listGroups(session: Session): Promise<void> {
  const groups = await reachableGroups(session);
  session.tool.say(`total ${groups.length} groups......`);
  for (const [index, group] of groups.entries()) {
    const usable = group.disks.filter(({ isFailed, isLeaving }) => !isFailed && !isLeaving);
    printFields(session, `NO.${index + 1} disk_group :`, {
      name: group.name,
      id: group.id,
      redundancy: redundancies[group.copyCount - 1],
      total_size: formatMb(totalMb(usable)),
      free_size: formatMb(usable.reduce((sum, disk) => sum + freeMbOf(group, disk), 0)),
      total_file_num: group.entries.filter(({ isFolder }) => !isFolder).length,
      failed_disks: group.disks.filter(({ isFailed }) => isFailed).length,
      left_to_copy: formatMb(repairMbOf(group)),
    });
  }
}

async function printDisks(session: Session): Promise<void> {
  const { tool, client } = session;
  const all = listDisks(await reachableGroups(session), await client.call("disks", {}));
  for (const [group, disks] of Map.groupBy(
    all.filter((disk) => disk.group),
    (disk) => disk.group,
  )) {
    tool.say(`group ${group} include ${disks.length} disks......`);
    for (const [index, { name, path, sizeMb, label, member }] of disks.entries()) {
      const created = label && tool.localTime(label.createdMs).slice(0, 19);
      const facts = { name, path, size: formatMb(sizeMb), create_time: created, "belong group": group };
      printFields(session, `NO.${index + 1} disk :`, { ...facts, failgroup: member?.failGroup, status: member?.status });
    }
  }
  const unused = all.filter(({ group }) => !group);
  tool.say(`total ${unused.length} disks unused......`);
  for (const [index, { name, path, sizeMb }] of unused.entries())
    tool.say(`NO.${index + 1} :  name: ${name}, path: ${path}, size: ${formatMb(sizeMb)}`);
}

function printFields({ tool }: Session, title: string, fields: Readonly<Record<string, string | number | undefined>>): void {
  tool.say(title);
  for (const [name, value] of Object.entries(fields)) if (value !== undefined) tool.say(`\t${name}: ${value}`);
}

function formatMb(mb: number): string {
  return mb < 1024 ? `${mb.toFixed(2)} MB` : `${(mb / 1024).toFixed(2)} GB`;
}
