import { defineError } from "../errors.ts";
import { type Text, text } from "../text.ts";

export const cssErrors = {
  tooManyMonitors: defineError(-11, () =>
    text("10 monitors are already connected; close one of them", "已有 10 个监视器连接，请先关闭一个"),
  ),
  notControl: defineError(-1023, () =>
    text("only the control CSS can do this; run show to find it", "只有 CSS 控制节点可以执行此命令，请用 show 查看"),
  ),
  databaseActive: defineError(-1037, (group: string) =>
    text(`DB nodes are active; run ep stop ${group} first`, `存在活动的 DB 节点，请先执行 ep stop ${group}`),
  ),
  startFailed: defineError(-1042, (name: string, reason: string) =>
    text(
      `cannot start ${name}: ${reason}; check its STARTUP_CMD in dmdcr.ini`,
      `无法启动 ${name}: ${reason}，请检查 dmdcr.ini 中的 STARTUP_CMD`,
    ),
  ),
  autoCheckOff: defineError(-1052, () => text("auto check is off; run css startup first", "CSS 自动监控已关闭，请先执行 css startup")),
  controlChanged: defineError(-1059, () =>
    text(
      "the control CSS changed during the command; run show to see whether the command took effect",
      "CSS 控制节点发生变化，命令被中断，请用 show 确认结果",
    ),
  ),
  notWaiting: defineError(-1069, (group: string) =>
    text(`${group} is not waiting for missing nodes; run why`, `${group} 不处于等待节点启动的状态，请执行 why`),
  ),
  autoCheckOn: defineError(-1070, () =>
    text(
      "auto check is on, so CSS does this automatically; to do it by hand, run css stop first",
      "CSS 自动监控已打开，不允许手动执行，可用 css stop 关闭",
    ),
  ),
  inProcedure: defineError(-1071, (group: string) =>
    text(`${group} is starting, stopping or handling a failure; wait, or run why`, `${group} 正在启动、退出或故障处理，请等待或执行 why`),
  ),
  nothingToRecover: defineError(-1073, (group: string) =>
    text(`no node of ${group} can rejoin now; run why`, `${group} 中没有满足重加入条件的节点，请执行 why`),
  ),
  nothingBroken: defineError(-1075, (group: string) => text(`no node of ${group} has failed`, `${group} 中没有需要故障处理的节点`)),
  asmFirst: defineError(-1076, (group: string) =>
    text(`an ASM node has failed too; run ep break ${group} first`, `ASM 节点也发生了故障，请先执行 ep break ${group}`),
  ),
  noStartCommand: defineError(-1077, (name: string, type: string) =>
    text(
      `${name} has no restart settings; set DMDCR_${type}_STARTUP_CMD and DMDCR_${type}_RESTART_INTERVAL, and restart its dmcss`,
      `${name} 未配置重启参数，请设置 DMDCR_${type}_STARTUP_CMD 和 DMDCR_${type}_RESTART_INTERVAL 并重启 dmcss`,
    ),
  ),
  unknownNode: defineError(-1081, (seqno: number) =>
    text(`the cluster has no node ${seqno}; run show to list the node numbers`, `集群中没有节点 ${seqno}，请用 show 查看`),
  ),
  noActiveEndpoint: defineError(-1083, (name: string) => text(`${name} is not running`, `${name} 未在运行`)),
  busy: defineError(-1089, () => text("another command is running; repeat this one when it has ended", "有其他命令正在执行，请稍后重试")),
  noNewNode: defineError(-11801, () =>
    text("DCR holds no new node; run extend dcrdisk in dmasmcmd first", "DCR 中没有新增节点，请先在 dmasmcmd 执行 extend dcrdisk"),
  ),
  notOpen: defineError(-11801, (name: string) => text(`EP ${name} is not OK/OPEN; run why`, `EP ${name} 不是 OK/OPEN 状态，请执行 why`)),
  lastNode: defineError(-11801, (seqno: number) =>
    text(`node ${seqno} is the only DB node; add another one first`, `节点 ${seqno} 是唯一的 DB 节点，请先增加其他节点`),
  ),
  malDiffers: defineError(-11804, (name: string, other: string) =>
    text(
      `the MAL file of ${name} differs from that of ${other}; make them identical`,
      `${name} 与 ${other} 的 MAL 配置文件不一致，请改为相同内容`,
    ),
  ),
  noVote: defineError(-11816, (name: string) =>
    text(`${name} did not answer; check its log and repeat the command`, `${name} 没有响应，请查看其日志后重试`),
  ),
  notDrained: defineError(-11817, (seqno: number) =>
    text(
      `node ${seqno} has not been stopped and recovered in time; run why, then repeat the command`,
      `节点 ${seqno} 未能按时退出并完成恢复，请执行 why 后重试`,
    ),
  ),
  notFenced: defineError(-11817, (next: Text) =>
    text(
      `the node is expelled but may still write to the shared disks, so the database may not answer; ${next.en}`,
      `已被踢出，但仍可能写共享存储，数据库可能因此没有响应；${next.zh}`,
    ),
  ),
  stillBeating: defineError(-11818, (name: string) =>
    text(
      `${name} wrote a heartbeat within the last 3 seconds; use ep halt for a running node`,
      `${name} 在 3 秒内写过心跳，对活动节点请使用 ep halt`,
    ),
  ),
  loginNeeded: defineError(-11822, () =>
    text(
      "nothing was changed: this machine is not a node of the cluster; first run login ASMSYS/password, or run dmcssm on a node",
      "未做任何修改: 本机不是集群节点；请先执行 login ASMSYS/密码，或在集群节点上运行 dmcssm",
    ),
  ),
  wrongPassword: defineError(-11823, () =>
    text(
      "login refused; use the ASMSYS password from init dcrdisk, or set a new one with password in dmasmtool on a node",
      "登录失败；请使用 init dcrdisk 时的 ASMSYS 密码，或在集群节点的 dmasmtool 中用 password 设置新密码",
    ),
  ),
  wrongOguid: defineError(-11819, () =>
    text("CSSM_OGUID differs from the cluster's DCR_OGUID; correct dmcssm.ini", "CSSM_OGUID 与集群的 DCR_OGUID 不一致，请修改 dmcssm.ini"),
  ),
};
