import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const databaseErrors = {
  running: defineError(-102, (name: string) =>
    text(`${name} is running; stop all dmservers first`, `${name} 正在运行，请先停止所有 dmserver`),
  ),
  badControlFile: defineError(-105, (path: string) =>
    text(`${path} is not an intact control file; restore it from CTL_BAK_PATH`, `控制文件 ${path} 已损坏，请从 CTL_BAK_PATH 恢复`),
  ),
  exists: defineError(-12001, (path: string) =>
    text(`${path} exists; choose another path, or remove it if nothing needs it`, `${path} 已存在，请更换路径，或确认不再需要后删除`),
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
