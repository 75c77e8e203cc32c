import { defineError } from "../errors.ts";
import { type Text, text } from "../text.ts";

export const monitorErrors = {
  cannotReadIni: defineError(-5, (reason: Text) => text(`cannot read dmcssm.ini: ${reason.en}`, `读取 dmcssm.ini 失败: ${reason.zh}`)),
  noCss: defineError(-7, (addresses: string) =>
    text(
      `no CSS answers at ${addresses}; start dmcss, or check CSSM_CSS_IP`,
      `无法连接任何 CSS(${addresses})，请启动 dmcss 或检查 CSSM_CSS_IP`,
    ),
  ),
  unknownEndpoint: defineError(-1026, (name: string, known: string) =>
    text(`there is no EP ${name}; choose one of ${known}`, `非法的节点名 ${name}，组内节点: ${known}`),
  ),
  notOpened: defineError(-1035, (group: string) =>
    text(`a node of ${group} failed to open; run why`, `${group} 中有节点打开失败，请执行 why`),
  ),
  allActive: defineError(-1038, (group: string) => text(`the EPs of ${group} are already active`, `${group} 的节点已处于活动状态`)),
  restartsItself: defineError(-1046, (group: string) =>
    text(`auto restart is on for ${group}; wait for CSS to start it`, `${group} 已打开自动拉起，请等待 CSS 自动启动`),
  ),
  cssGroup: defineError(-1053, () => text("this command is for ASM and DB groups only", "不允许对 CSS 组执行此命令")),
  controlCutOff: defineError(-1057, (name: string, host: string) =>
    text(
      `${name} is still the control CSS, but does not answer at ${host}, so only show and why work; restore the network, or run dmcssm on that host`,
      `${name} 仍通过共享磁盘担任控制节点，但 ${host} 没有响应；show 和 why 可用，执行其他命令前请恢复网络或在该主机运行 dmcssm`,
    ),
  ),
  noControl: defineError(-1057, () =>
    text("the control CSS cannot be reached; wait for the election, or run why", "无法连接 CSS 控制节点，请等待选举完成或执行 why"),
  ),
  asmClosed: defineError(-1058, (group: string) => text(`${group} is not OPEN; start it first`, `${group} 不是 OPEN 状态，请先启动`)),
  timedOut: defineError(-1078, () => text("the nodes did not finish in time; run why", "等待节点执行超时，请执行 why")),
  extendFailed: defineError(-1105, () =>
    text(
      "extend node failed and changed nothing; fix the problems that it listed, then repeat it",
      "扩展节点失败，集群未做任何修改；请处理上述问题后重试",
    ),
  ),
  shrinkFailed: defineError(-11820, () =>
    text(
      "shrink node failed and the node is still configured; fix the problems that it listed, then repeat it",
      "删除节点失败，该节点仍在配置中；请处理上述问题后重试",
    ),
  ),
};
