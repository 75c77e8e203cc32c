import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const dcrErrors = {
  groupCount: defineError(-104, (file: string, type: string) =>
    text(`${file}: there must be exactly one group of type ${type}`, `${file}: ${type} 类型的组必须有且只有一个`),
  ),
  unevenGroups: defineError(-104, (file: string, groups: string) =>
    text(
      `${file}: every node needs a CSS and an ASM endpoint, but the groups are ${groups}`,
      `${file}: 每个节点都必须配置 CSS 和 ASM，当前各组为 ${groups}`,
    ),
  ),
  conflict: defineError(-104, (file: string, setting: string, first: string, second: string) =>
    text(
      `${file}: ${first} and ${second} both have ${setting}; change one of them`,
      `${file}: ${first} 与 ${second} 的 ${setting} 冲突，请修改其中之一`,
    ),
  ),
  configTooLarge: defineError(-104, (file: string) =>
    text(`${file}: the settings exceed 8 KiB; remove unused keys`, `${file}: 配置超过 8 KiB，请删除无用的配置项`),
  ),
  notExported: defineError(-802, (file: string) =>
    text(
      `${file} has no DCR_GRP_ERR_EP_ARR; import a file that export dcrdisk wrote`,
      `非法 INT 配置参数: ${file} 缺少 DCR_GRP_ERR_EP_ARR，请使用 export 导出的文件`,
    ),
  ),
  wrongDisk: defineError(-11009, (path: string, kind: string) =>
    text(
      `[${path}] is not a ${kind}; check the path, or run create ${kind} in dmasmcmd`,
      `无效的磁盘[${path}]: 不是 ${kind}，请检查路径或在 dmasmcmd 中执行 create ${kind}`,
    ),
  ),
  secondDisk: defineError(-11008, (path: string, kind: string) =>
    text(
      `[${path}] in the same directory is already a ${kind}; use it, or wipe it with create asmdisk`,
      `同一目录下的[${path}]已是 ${kind}，请使用该磁盘或用 create asmdisk 清除`,
    ),
  ),
  twoClusters: defineError(-11008, (first: string, second: string) =>
    text(
      `[${first}] and [${second}] belong to different clusters; move one out of the directory`,
      `[${first}]与[${second}]属于不同的集群，请把其中之一移出该目录`,
    ),
  ),
  badFileName: defineError(-11016, (path: string) => text(`[${path}] must end with .asm`, `[${path}]必须以 .asm 结尾`)),
  badDiskName: defineError(-11016, (name: string) =>
    text(`invalid name [${name}]; use up to 27 letters, digits, _ or -`, `非法的名称[${name}]，请使用不超过 27 个字母、数字、_ 或 -`),
  ),
  tooSmall: defineError(-11020, (path: string, sizeMb: number) =>
    text(`disk [${path}] needs at least ${sizeMb} MB`, `磁盘[${path}]至少需要 ${sizeMb}M`),
  ),
  fileExists: defineError(-11025, (path: string) =>
    text(`[${path}] already exists; choose another name`, `文件[${path}]已存在，请使用其他名称`),
  ),
  notInitialized: defineError(-11033, (path: string) =>
    text(
      `[${path}] holds no readable DCR; run init dcrdisk (with mirrors: create system diskgroup)`,
      `[${path}]上没有可读的 DCR，请执行 init dcrdisk（镜像环境: create system diskgroup）`,
    ),
  ),
  inUse: defineError(-11034, (path: string, user: string) =>
    text(`disk [${path}] is in use by ${user}; stop the cluster first`, `磁盘[${path}]正在使用中(${user})，请先退出集群`),
  ),
  holdsData: defineError(-11034, (path: string, group: string) =>
    text(
      `disk [${path}] holds data of the disk group ${group}; use another disk, or end the command with force to erase it`,
      `磁盘[${path}]上有磁盘组 ${group} 的数据；请使用其他磁盘，或在命令末尾加 force 将其清除`,
    ),
  ),
  wrongPath: defineError(-11044, (path: string, key: string) =>
    text(`[${path}] does not match ${key} in the configuration file`, `[${path}]与配置文件中的 ${key} 不一致`),
  ),
  notTextFile: defineError(-11044, (path: string) =>
    text(`[${path}] is a disk or a directory; export to an ini file`, `[${path}]是磁盘或目录，请导出到 ini 文件`),
  ),
  notOneNode: defineError(-11801, (group: string, added: string) =>
    text(
      `the file adds the seqnos {${added}} to ${group}; add exactly one node, the same in every group`,
      `配置文件为 ${group} 新增了节点 {${added}}，每次必须为所有组增加同一个节点`,
    ),
  ),
  noNodeAdded: defineError(-11801, (group: string) =>
    text(`the file adds no node to ${group}; add one to every group`, `配置文件没有为 ${group} 新增节点，请为所有组增加同一个节点`),
  ),
  labelLost: defineError(-11809, (path: string) =>
    text(
      `[${path}] has lost its header, so no process can start; run export dcrdisk if you can, then stop the cluster and format it again`,
      `[${path}]的磁盘头已丢失，任何进程都无法启动；如有可能请先执行 export dcrdisk，再停止集群并重新初始化该磁盘`,
    ),
  ),
  settingChanged: defineError(-11802, (owner: string, key: string, before: string, after: string) =>
    text(
      `${key} of ${owner} must stay "${before}", but the file has "${after}"; export again, and put new endpoints last`,
      `${owner} 的 ${key} 必须保持为 "${before}"，文件中为 "${after}"；请重新导出，并把新节点放在最后`,
    ),
  ),
  extensionPending: defineError(-11803, (seqno: number) =>
    text(
      `node ${seqno} is waiting to be added; run extend node in dmcssm, or extend dcrdisk '<disk>' cancel in dmasmcmd`,
      `节点 ${seqno} 的扩展尚未完成，请在 dmcssm 执行 extend node，或在 dmasmcmd 执行 extend dcrdisk '<disk>' cancel`,
    ),
  ),
  changedMeanwhile: defineError(-11806, () =>
    text("another program is changing the DCR; repeat the command", "其他程序正在修改 DCR，请重试"),
  ),
  noMajority: defineError(-11807, (usable: number, total: number, reason: string) =>
    text(
      `only ${usable} of ${total} DCR or voting disks can be used (${reason}); check the shared storage`,
      `${total} 块 DCR/VOTE 磁盘中只有 ${usable} 块可用(${reason})，请检查共享存储`,
    ),
  ),
  diskCount: defineError(-11808, () =>
    text("wrong number of DCRV disks; name 1, 3 or 5 different ones", "请指定 1、3 或 5 块不同的 DCRV 磁盘"),
  ),
  diskHangs: defineError(-11809, (paths: string) =>
    text(
      `${paths} does not answer, and its disk group waits for it; repair its storage path, or make the operating system time out its I/O`,
      `${paths} 没有响应，其磁盘组正在等待；请修复其链路，或让操作系统对其 I/O 返回错误`,
    ),
  ),
  needsRecovery: defineError(-11809, (usable: number, total: number, paths: string) =>
    text(
      `${usable} of ${total} DCRV disks are intact (${paths}); in dmasmcmd, run create dcrvdisk on a new disk, then recover dcrvdisk`,
      `${total} 块 DCRV 磁盘中 ${usable} 块完好(${paths})，请在 dmasmcmd 对新磁盘执行 create dcrvdisk，再执行 recover dcrvdisk`,
    ),
  ),
  unknownGroup: defineError(-1019, (name: string, known: string) =>
    text(`there is no group ${name}; choose one of ${known}`, `非法的组名 ${name}，现有的组: ${known}`),
  ),
};
