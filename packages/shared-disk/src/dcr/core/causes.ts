import { type Text, text } from "../../text.ts";
import type { Cause } from "./cluster-state.ts";

/** Why a node left its group, for logs and `why`. */
export const causes: Readonly<Record<Cause, Text>> = {
  stopped: text("it was stopped", "节点已停止"),
  groupStopped: text("its group was stopped", "所在组已停止"),
  removed: text("it was removed with shrink node", "节点已被 shrink node 删除"),
  exited: text("its process ended", "进程已退出"),
  silent: text("its disk heartbeat stopped", "磁盘心跳已停止"),
  halted: text("an operator halted it with ep halt", "被 ep halt 命令强制退出"),
  declaredDead: text("an operator declared it dead with ep crash", "被 ep crash 命令认定为故障"),
  cssLost: text("the dmcss of its node failed", "本节点的 dmcss 故障"),
  asmLost: text("the dmasmsvr of its node failed", "本节点的 dmasmsvr 故障"),
  linkLost: text("its MAL link to the other nodes is down", "与其他节点的 MAL 链路中断"),
  interrupted: text("another node failed while it was starting or stopping", "启动或退出期间其他节点发生故障"),
  timedOut: text("it did not finish starting or stopping in time", "启动或退出超时"),
};
