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
  stopWithoutCss: defineError(-11815, (name: string) =>
    text(
      `${name} exits without a checkpoint because no dmcss ordered its stop; the next start recovers it. Stop dmcss last`,
      `没有 dmcss 响应退出请求，${name} 未做检查点即退出，下次启动时自动恢复。请最后退出 dmcss`,
    ),
  ),
};
