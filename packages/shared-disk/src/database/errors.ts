import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const databaseErrors = {
  running: defineError(-102, (name: string) =>
    text(`${name} is running; stop all dmservers first`, `${name} 正在运行，请先停止所有 dmserver`),
  ),
  badControlFile: defineError(-105, (path: string) =>
    text(
      `${path} is not an intact control file; in dmasmtool, replace it with cp -f by the newest copy in CTL_BAK_PATH`,
      `控制文件 ${path} 已损坏，请在 dmasmtool 用 cp -f 以 CTL_BAK_PATH 中最新的备份替换它`,
    ),
  ),
  outdatedControl: defineError(-105, (seqno: number, backup: string) =>
    text(
      `dm.ctl is outdated: it would lose commits in the log of node ${seqno}; in dmasmtool, replace it with cp -f by ${backup}`,
      `dm.ctl 已过期，会丢失节点 ${seqno} 日志中已提交的事务；请在 dmasmtool 用 cp -f 以 ${backup} 替换它`,
    ),
  ),
  exists: defineError(-12001, (path: string) =>
    text(`${path} exists; choose another path, or remove it if nothing needs it`, `${path} 已存在，请更换路径，或确认不再需要后删除`),
  ),
  databaseExists: defineError(-12001, (path: string) =>
    text(
      `${path} exists and may hold data; choose another path, or set AUTO_OVERWRITE = 2 to erase that database`,
      `${path} 已存在且可能含有数据；请更换路径，或设置 AUTO_OVERWRITE = 2 以清除该数据库`,
    ),
  ),
  fewerCopies: defineError(-12005, (key: string, group: string, count: number) =>
    text(
      `${key} asks for more copies than the ${count} that ${group} keeps; lower it, or use a disk group with more redundancy`,
      `${key} 要求的副本数多于 ${group} 的 ${count} 个；请调低该值，或使用冗余度更高的磁盘组`,
    ),
  ),
  otherInstances: defineError(-12002, (given: string, known: string) =>
    text(`dminit.ini has the instances [${given}], but the DCR has [${known}]`, `dminit.ini 中的实例为 [${given}]，而 DCR 中为 [${known}]`),
  ),
  redoInUse: defineError(-12004, (seqno: number) =>
    text(
      `the text drops or reorders the log files of node ${seqno}, which hold commits; start and stop the dmservers first`,
      `文本删除了节点 ${seqno} 的日志文件或改变了其顺序，而其中仍有已提交的事务；请先启动并停止 dmserver`,
    ),
  ),
  badControlName: defineError(-12003, (path: string) =>
    text(
      `the control file ${path} must be named dm.ctl, dmmpp.ctl or dss.ctl`,
      `控制文件 ${path} 的名称必须是 dm.ctl、dmmpp.ctl 或 dss.ctl`,
    ),
  ),
};
