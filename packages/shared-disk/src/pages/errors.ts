import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const pageErrors = {
  notADatabase: defineError(-11900, (path: string) =>
    text(
      `the data file ${path} has no valid header; check the paths in dm.ctl, or run dminit`,
      `数据文件 ${path} 的文件头无效；请检查 dm.ctl 中的路径，或执行 dminit`,
    ),
  ),
  damagedPage: defineError(-11901, (page: number, path: string) =>
    text(
      `page ${page} of ${path} is damaged; check the disks and restore a backup`,
      `${path} 的第 ${page} 页已损坏；请检查磁盘并从备份还原`,
    ),
  ),
  damagedLog: defineError(-11902, (path: string, offset: number) =>
    text(
      `the redo in ${path} is damaged from byte ${offset} on; check the disks, or discard the commits from there on with dmserver -SALVAGE`,
      `${path} 中从字节 ${offset} 起的联机日志已损坏；请检查磁盘，或用 dmserver -SALVAGE 放弃其中的提交`,
    ),
  ),
  damagedLogHeader: defineError(-11902, (path: string) =>
    text(
      `the redo file ${path} has no valid header; check the paths in dm.ctl and the disks, or discard its commits with dmserver -SALVAGE`,
      `联机日志 ${path} 的文件头无效；请检查 dm.ctl 中的路径和磁盘，或用 dmserver -SALVAGE 放弃其中的提交`,
    ),
  ),
  missingLog: defineError(-11902, (seqno: number) =>
    text(
      `a redo file of node ${seqno} is missing or has shrunk; check its files in dm.ctl`,
      `节点 ${seqno} 的联机日志文件缺失或变小；请检查 dm.ctl 中的日志文件`,
    ),
  ),
  lostLogFile: defineError(-11902, (path: string) =>
    text(
      `the redo file ${path} is missing; restore it, or create it with create asmfile and discard its commits with dmserver -SALVAGE`,
      `联机日志 ${path} 已丢失；请将其恢复，或用 create asmfile 重建后以 dmserver -SALVAGE 放弃其中的提交`,
    ),
  ),
  redoTooLarge: defineError(-11904, (bytes: number, bytesMax: number) =>
    text(
      `the transaction was rolled back: it needs ${bytes} bytes of redo, and this node's log allows ${bytesMax}; split the transaction`,
      `事务已回滚: 需要 ${bytes} 字节的联机日志，本节点最多允许 ${bytesMax} 字节；请拆分事务`,
    ),
  ),
  damagedCopy: defineError(-11905, (page: number) =>
    text(
      `page ${page} was damaged on its way from another node; check the MAL network, then start this instance again`,
      `第 ${page} 页在节点间传输时损坏；请检查 MAL 网络，然后重新启动本实例`,
    ),
  ),
  closed: defineError(-11903, () => text("this instance is stopping; connect to another node", "本实例正在退出；请连接其他节点")),
};
