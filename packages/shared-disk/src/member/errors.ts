import { defineError } from "../errors.ts";
import { type Text, text } from "../text.ts";

export const memberErrors = {
  halted: defineError(-11814, (name: string, cause: Text) =>
    text(
      `VTD_CMD_SYS_HALT: ${name} must exit because ${cause.en}; run why in dmcssm`,
      `VTD_CMD_SYS_HALT: ${name} 被强制退出: ${cause.zh}；请在 dmcssm 执行 why`,
    ),
  ),
  leaseRevoked: defineError(-11814, () =>
    text("this node has left the cluster and may not write; run why in dmcssm", "本节点已退出集群，不能写入；请在 dmcssm 执行 why"),
  ),
  otherAddress: defineError(-11804, (self: string, file: string, peer: string, wanted: string, actual: string) =>
    text(
      `${file} of ${self} has ${peer} at ${wanted}, but ${peer} listens on ${actual}; make the file the same on all nodes`,
      `${self} 的 ${file} 中 ${peer} 的地址为 ${wanted}，而 ${peer} 监听于 ${actual}；请使所有节点的该文件一致`,
    ),
  ),
  unreachable: defineError(-6021, (self: string, peer: string, address: string, reason: string) =>
    text(
      `${self} cannot reach ${peer} at ${address} (${reason}); check the network and the firewalls`,
      `${self} 无法连接 ${peer} 的 ${address} (${reason})；请检查网络和防火墙`,
    ),
  ),
  stopWithoutCss: defineError(-11815, (name: string) =>
    text(
      `${name} exits without a checkpoint because no dmcss is running to coordinate its shutdown, and will recover at its next start; next time, stop dmcss last`,
      `没有 dmcss 响应退出请求，${name} 未做检查点即退出，下次启动时自动恢复。请最后退出 dmcss`,
    ),
  ),
};
