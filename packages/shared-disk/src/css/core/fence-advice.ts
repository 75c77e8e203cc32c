import { endpointName, groupOf, hostOf, type MemberType } from "../../dcr/core/cluster-config.ts";
import { type Text, text } from "../../text.ts";
import { controlCss } from "./election.ts";
import { isPunctual, type Picture } from "./picture.ts";

/** How the operator gets proof that an expelled server writes no more. */
export function fenceAdvice(picture: Picture, type: MemberType, seqno: number): Text {
  const { config } = picture.state;
  const first = picture.seen.CSS[controlCss(picture) ?? -1]?.beat.hasFenceCommand
    ? text(
        "wait for DMDCR_FENCE_CMD, whose failures are in the control CSS's log; or ",
        "请等待 DMDCR_FENCE_CMD(其失败记录在 CSS 控制节点的日志中)；或",
      )
    : text("");
  const host = hostOf(config, "ASM", seqno);
  const command = `ep crash ${groupOf(config, type).name}.${endpointName(config, type, seqno)}`;
  const proof = isPunctual(picture, "CSS", seqno)
    ? text(
        `wait for dmcss on ${host} to stop it; if that dmcss runs in a new container, it cannot see the old process: make sure that the old container is gone, or power that host off, then run: ${command}`,
        `请等待 ${host} 上的 dmcss 将其停止；若该 dmcss 运行在新的容器中，则看不到旧进程：请确认旧容器已不存在，或关闭该主机电源，然后执行: ${command}`,
      )
    : text(
        `start dmcss on ${host}; or power that host off, then run: ${command}`,
        `在 ${host} 上启动 dmcss；或关闭该主机电源后执行: ${command}`,
      );
  return text(first.en + proof.en, first.zh + proof.zh);
}
