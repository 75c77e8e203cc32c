/** Explains the silent MAL links between members that are running: what CSS will do, when, and what the operator can do first. */
import { formatAddress } from "../../config/address.ts";
import { endpointName, groupOf, type MemberType, memberTypes } from "../../dcr/core/cluster-config.ts";
import { seatedSeqnos, seatOf } from "../../dcr/core/cluster-state.ts";
import { type Text, text } from "../../text.ts";
import { losersOf, steadySeconds } from "./link-check.ts";
import { isPunctual, type Picture, seatedBeat } from "./picture.ts";
import { type Explanation, malFiles, namesOf } from "./why.ts";

interface SilentLink {
  readonly ends: readonly [number, number];
  readonly seconds: number;
  /** Infinite if neither end checks its links. */
  readonly secondsToVerdict: number;
  readonly hasWitness: boolean;
}

export function explainLinks(picture: Picture): Explanation[] {
  return memberTypes.flatMap((type) => {
    const members = seatedSeqnos(picture.state.groups[type]);
    const links = members.flatMap((a) => members.filter((b) => a < b).flatMap((b) => silentLink(picture, type, a, b) ?? []));
    const broken = links.map(({ ends }) => ends);
    const losers = losersOf(picture, type, broken);
    return links.map((link) =>
      explainLink(
        picture,
        type,
        link,
        link.ends.filter((seqno) => losers.includes(seqno)),
      ),
    );
  });
}

function silentLink(picture: Picture, type: MemberType, a: number, b: number): SilentLink | undefined {
  if (!isPunctual(picture, type, a) || !isPunctual(picture, type, b)) return undefined;
  const reportOf = (from: number, to: number) => {
    const silence = seatedBeat(picture, type, from)?.silence;
    const seconds = silence?.peers.find(({ seqno }) => seqno === to)?.seconds ?? 0;
    // If the peer's disk heartbeat stopped at the same time, the fault is not in the link.
    return silence && (picture.seen[type][to]?.stillSeconds ?? 0) < seconds - 1 ? [{ ...silence, seconds }] : [];
  };
  const reports = [...reportOf(a, b), ...reportOf(b, a)];
  if (reports.length === 0) return undefined;
  const secondsToFailure = Math.min(...reports.map(({ failSeconds, seconds }) => (failSeconds ?? Number.POSITIVE_INFINITY) - seconds));
  return {
    ends: [a, b],
    seconds: Math.max(...reports.map(({ seconds }) => seconds)),
    secondsToVerdict: Math.max(1, secondsToFailure + steadySeconds),
    hasWitness: reports.some(({ hasWitness }) => hasWitness),
  };
}

function explainLink(picture: Picture, type: MemberType, link: SilentLink, losers: readonly number[]): Explanation {
  const { config } = picture.state;
  const nameOf = (seqno: number) => endpointName(config, type, seqno);
  const [a, b] = link.ends.map((seqno) => {
    const address = seatedBeat(picture, type, seqno)?.malAddress;
    return address ? formatAddress(address) : nameOf(seqno);
  });
  // Until the witness has been asked, the likely loser may be the only node that clients still reach.
  const victim = link.hasWitness ? "<the node that has lost its network>" : nameOf(losers[0] ?? link.ends[1]);
  const halt = `ep halt ${groupOf(config, type).name}.${victim}`;
  const outlook = outlookOf(picture, type, link, losers);
  return {
    name: link.ends.map(nameOf).join("-"),
    reason: text(
      `the MAL link has been silent for ${link.seconds} s, and work that needs it waits; ${outlook.en}`,
      `MAL 链路已有 ${link.seconds} 秒没有响应，依赖它的操作正在等待；${outlook.zh}`,
    ),
    next: text(
      `restore the network between ${a} and ${b} (${malFiles[type]}); or, to end the wait now, run: ${halt}`,
      `请恢复 ${a} 与 ${b} 之间的网络(${malFiles[type]})；如需立即结束等待，请执行: ${halt}`,
    ),
  };
}

function outlookOf(picture: Picture, type: MemberType, { secondsToVerdict, hasWitness }: SilentLink, losers: readonly number[]): Text {
  const { groups, isAutoCheck } = picture.state;
  if (secondsToVerdict === Number.POSITIVE_INFINITY)
    return text("CSS halts no node, because MAL_CHECK_INTERVAL is 0", "MAL_CHECK_INTERVAL 为 0，CSS 不会停止任何节点");
  if (!isAutoCheck) return text("CSS halts no node until css startup", "执行 css startup 之前，CSS 不会停止任何节点");
  const databases = losers.filter((seqno) => type === "ASM" && seatOf(groups.DB, seqno));
  const names = namesOf(picture, type, losers) + (databases.length === 0 ? "" : `, ${namesOf(picture, "DB", databases)}`);
  const whom = hasWitness
    ? text(`the side that cannot reach DMDCR_LINK_CHECK_IP, or else ${names}`, `无法连通 DMDCR_LINK_CHECK_IP 的一方，否则停止 ${names}`)
    : text(names, ` ${names}`);
  return text(`in about ${secondsToVerdict} s CSS will halt ${whom.en}`, `约 ${secondsToVerdict} 秒后 CSS 将停止${whom.zh}`);
}
