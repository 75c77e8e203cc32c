import { endpointOf, type MemberType } from "../../dcr/core/cluster-config.ts";
import { isOpen, seatOf } from "../../dcr/core/cluster-state.ts";
import { isActive, type Picture } from "./picture.ts";

/** Whether this node's server is down and could join if it were started. The restart interval runs while this holds. */
export function needsPullUp(picture: Picture, type: MemberType, seqno: number): boolean {
  const { config, groups, resize, isAutoCheck } = picture.state;
  if (!isAutoCheck || resize?.seqno === seqno || !endpointOf(config, type, seqno) || isActive(picture, type, seqno)) return false;
  if ([...groups[type].seats, ...groups[type].victims].some((seat) => seat.seqno === seqno)) return false;
  return type === "ASM" || (isOpen(groups.ASM) && seatOf(groups.ASM, seqno) !== undefined);
}
