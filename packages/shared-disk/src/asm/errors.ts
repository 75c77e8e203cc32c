import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const asmErrors = {
  notFolder: defineError(-11002, (path: string) => text(`[${path}] is not a directory`, `[${path}]不是目录`)),
  cannotTruncate: defineError(-11004, (path: string) =>
    text(
      `[${path}] is smaller than the requested size; to enlarge it, use alter asmfile with extend to`,
      `[${path}]小于该大小，请使用 extend to`,
    ),
  ),
  groupExists: defineError(-11007, (name: string) => text(`disk group [${name}] already exists`, `磁盘组[${name}]已经存在`)),
  diskUsed: defineError(-11008, (path: string) => text(`disk [${path}] is already used; see lsdsk`, `磁盘[${path}]已被使用，请查看 lsdsk`)),
  badDisk: defineError(-11009, (path: string) =>
    text(
      `[${path}] is not an ASM disk in the load path; check it with listdisks in dmasmcmd`,
      `[${path}]不是加载路径中的 ASM 磁盘，请用 dmasmcmd 的 listdisks 检查`,
    ),
  ),
  diskNotShared: defineError(-11009, (path: string, seqnos: string) =>
    text(
      `disk [${path}] is not in the load path of node ${seqnos}; attach it there, and check it with listdisks in dmasmcmd`,
      `磁盘[${path}]不在节点 ${seqnos} 的加载路径中，请在该节点连接它，并用 dmasmcmd 的 listdisks 检查`,
    ),
  ),
  diskNotAttached: defineError(-11009, (disk: string, folders: string) =>
    text(
      `the other nodes use the disk [${disk}], which is not in ${folders} here; attach it, or correct DCR_EP_ASM_LOAD_PATH`,
      `其他节点使用的磁盘[${disk}]不在本节点的 ${folders} 中，请连接该磁盘或修正 DCR_EP_ASM_LOAD_PATH`,
    ),
  ),
  notMember: defineError(-11009, (disk: string, group: string) =>
    text(`disk [${disk}] is not in group [${group}]; see lsdsk`, `磁盘[${disk}]不属于磁盘组[${group}]，请查看 lsdsk`),
  ),
  noGroup: defineError(-11010, (name: string) =>
    text(`disk group [${name}] does not exist; see lsdg`, `磁盘组[${name}]不存在，请查看 lsdg`),
  ),
  badName: defineError(-11016, (name: string) =>
    text(`invalid name [${name}]; a path looks like +GROUP/directory/file`, `非法的名称[${name}]，路径格式为 +GROUP/directory/file`),
  ),
  badSize: defineError(-11018, (size: number) =>
    text(`invalid size ${size}; give a whole number of MB`, `非法的大小 ${size}，请使用整数 MB`),
  ),
  interrupted: defineError(-11019, () =>
    text(
      "the ASM control node failed during the command; check whether the command took effect before you repeat it",
      "命令执行期间 ASM 控制节点故障，请确认结果后重试",
    ),
  ),
  fileInUse: defineError(-11021, (path: string) =>
    text(`file [${path}] is open; stop the program that uses it`, `文件[${path}]正在使用，请先停止使用它的程序`),
  ),
  exists: defineError(-11025, (path: string) => text(`[${path}] already exists`, `[${path}]已经存在`)),
  isFolder: defineError(-11026, (path: string) => text(`[${path}] is a directory; rm and cp need -r`, `[${path}]是目录，rm 和 cp 需要 -r`)),
  pastEnd: defineError(-11027, (path: string) =>
    text(`access beyond the end of [${path}]; extend the file first`, `访问超出文件[${path}]的末尾，请先扩展文件`),
  ),
  groupInUse: defineError(-11036, (name: string) =>
    text(`disk group [${name}] has open files; stop the database first`, `磁盘组[${name}]正在使用，请先停止数据库`),
  ),
  diskHasLeft: defineError(-11036, (path: string, group: string) =>
    text(
      `disk [${path}] was removed from group [${group}], and can be reused only while the database is stopped; add another disk`,
      `磁盘[${path}]已退出磁盘组[${group}]，只有停止数据库后才能再次使用；请添加其他磁盘`,
    ),
  ),
  connectionLost: defineError(-11041, (server: string) =>
    text(`no connection to the ASM server ${server}; run why in dmcssm`, `ASM 连接异常 ${server}，请在 dmcssm 执行 why`),
  ),
  tooManyGroups: defineError(-11043, () =>
    text("there are already 124 disk groups; add the disk to one of them", "磁盘组已达 124 个，请将磁盘加入现有磁盘组"),
  ),
  noMalPath: defineError(-11044, (file: string) =>
    text(`${file} has no DMDCR_MAL_PATH; set it to the path of dmasvrmal.ini`, `请在 ${file} 中配置 DMDCR_MAL_PATH`),
  ),
  pathTooLong: defineError(-11048, (path: string) => text(`path [${path}] is longer than 256 bytes`, `路径[${path}]超过 256 字节`)),
  duplicateName: defineError(-11058, (name: string) =>
    text(
      `the group already has a disk named [${name}]; label the new disk with another name`,
      `磁盘组中已有磁盘[${name}]，请为新磁盘使用其他名称`,
    ),
  ),
  catalogFull: defineError(-11067, (name: string) =>
    text(`disk group [${name}] has too many files; delete some`, `磁盘组[${name}]文件过多，请删除部分文件`),
  ),
  notReady: defineError(-11071, () =>
    text("the ASM cluster is being reconfigured; try again, or run why in dmcssm", "ASM 集群状态正在变化，请重试或在 dmcssm 执行 why"),
  ),
  tooSmall: defineError(-11100, (name: string, neededMb: number, freeMb: number) =>
    text(
      `${neededMb} MB are needed in disk group [${name}], which has ${freeMb} MB free; add a disk`,
      `磁盘组[${name}]需要 ${neededMb} MB，仅剩 ${freeMb} MB，请添加磁盘`,
    ),
  ),
  failGroupTooSmall: defineError(-11100, (failGroup: string, name: string, neededMb: number, roomMb: number) =>
    text(
      `failure group [${failGroup}] of [${name}] would have room for ${roomMb} MB, but must hold ${neededMb} MB; use a larger disk`,
      `磁盘组[${name}]的故障组[${failGroup}]将只能容纳 ${roomMb} MB，而需要 ${neededMb} MB，请使用更大的磁盘`,
    ),
  ),
  noSpace: defineError(-11100, (name: string, copies: number) =>
    text(
      `disk group [${name}] needs free space in ${copies} failure group(s); add a disk`,
      `磁盘组[${name}]需要 ${copies} 个有空闲空间的故障组，请添加磁盘`,
    ),
  ),
  lastCopy: defineError(-11101, (disks: string) =>
    text(
      `the only current copy of some data is on [${disks}]; keep that disk in the group, or reconnect it`,
      `部分数据的唯一有效副本位于[${disks}]，请保持或恢复对它的访问`,
    ),
  ),
  noCurrentDisk: defineError(-11102, (name: string) =>
    text(`no up-to-date disk of group [${name}] can be used; reconnect its disks`, `磁盘组[${name}]没有可用的最新磁盘，请重新连接磁盘`),
  ),
  olderGroup: defineError(-11108, () =>
    text(
      "the running ASM servers are of an older release; stop the whole cluster, and start every node with this release",
      "正在运行的 ASM 服务器是旧版本；请停止整个集群，再用当前版本启动所有节点",
    ),
  ),
  denied: defineError(-11103, () =>
    text("ASM login refused; check DCR_INI and USERID=ASMSYS/password", "ASM 登录失败，请检查 DCR_INI 和 USERID=ASMSYS/密码"),
  ),
  copyOntoItself: defineError(-11104, (path: string) => text(`cannot copy [${path}] into itself`, `不能将[${path}]拷贝到自身`)),
  copiesDiffer: defineError(-11105, (path: string, atMb: number) =>
    text(
      `the copies of [${path}] differ at ${atMb} MB; repeat the check while nothing writes to it`,
      `[${path}]的副本在 ${atMb} MB 处不一致，请在没有写入时重新检查`,
    ),
  ),
  diskFailed: defineError(-11106, (disk: string) =>
    text(`disk [${disk}] has failed; bring it online or replace it`, `磁盘[${disk}]故障，请将其联机或替换`),
  ),
  repairStuck: defineError(-11107, (name: string) =>
    text(
      `the rebuild of [${name}] makes no progress; see the log of the ASM control node`,
      `磁盘组[${name}]的重建没有进展，请查看 ASM 控制节点的日志`,
    ),
  ),
  selfNotInMal: defineError(-11804, (name: string, file: string) =>
    text(
      `self instance (${name}) not found in ${file}; add it on every node`,
      `self instance (${name}) not found in ${file}，请在所有节点添加`,
    ),
  ),
  notInMal: defineError(-11804, (file: string, name: string) =>
    text(`${file} lacks ${name}; add it on every node`, `${file} 缺少 ${name}，请在所有节点添加`),
  ),
};
