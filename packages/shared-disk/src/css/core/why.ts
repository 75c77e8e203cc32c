/** Explains every endpoint that is not serving, and names the operator's next step. */
import { causes } from "../../dcr/core/causes.ts";
import { endpointName, type GroupType, groupOf, hostOf, type MemberType } from "../../dcr/core/cluster-config.ts";
import { isOpen, seatOf } from "../../dcr/core/cluster-state.ts";
import { type Text, text } from "../../text.ts";
import { fenceAdvice } from "./fence-advice.ts";
import { absentees, isActive, isCrashOver, lastBeat, lateSeconds, type Picture, seatedBeat } from "./picture.ts";
import { unreadyMember } from "./supervise.ts";

export interface Explanation {
  readonly name: string;
  readonly reason: Text;
  readonly next: Text;
}

type Finding = Omit<Explanation, "name">;

const wait = text("wait; CSS continues by itself", "请等待，CSS 会自动继续");
const commandLines: Readonly<Record<GroupType, string>> = {
  CSS: "dmcss DCR_INI=<dmdcr.ini>",
  ASM: "dmasmsvr DCR_INI=<dmdcr.ini>",
  DB: "dmserver <dm.ini> DCR_INI=<dmdcr.ini>",
};

export const malFiles: Readonly<Record<MemberType, string>> = { ASM: "dmasvrmal.ini", DB: "dmmal.ini" };

export function explain(picture: Picture): Explanation[] {
  return picture.state.config.groups.flatMap(({ type, endpoints }) =>
    endpoints.flatMap(({ name, seqno }) => {
      const finding = type === "CSS" ? explainCss(picture, seqno) : explainMember(picture, type, seqno);
      return finding ? [{ name, ...finding }] : [];
    }),
  );
}

export function explainDisks(picture: Picture): Explanation[] {
  const failed = picture.state.groups.ASM.seats.flatMap(({ seqno }) => seatedBeat(picture, "ASM", seqno)?.failedDisks ?? []);
  return failed.map(({ group, name, isLeaving }) => {
    if (isLeaving)
      return {
        name,
        reason: text(`this failed disk is leaving ${group}, and its data is being copied`, `这块故障磁盘正在退出 ${group}，其数据正在复制`),
        next: text(`run in dmasmtool: wait diskgroup ${group}`, `在 dmasmtool 中执行: wait diskgroup ${group}`),
      };
    const [online, replace] = [`alter diskgroup ${group} online asmdisk ${name}`, `replace asmdisk ${name} with '<disk>'`];
    return {
      name,
      reason: text(`this disk of ${group} has failed or is missing`, `${group} 的这块磁盘已故障或丢失`),
      next: text(
        `attach it again; with mirrors, then run in dmasmtool: ${online}, or … ${replace}`,
        `重新连接该磁盘；有镜像时再在 dmasmtool 中执行: ${online}，或 … ${replace}`,
      ),
    };
  });
}

function explainCss(picture: Picture, seqno: number): Finding | undefined {
  if (isActive(picture, "CSS", seqno)) return late(picture, "CSS", seqno);
  const next = startHint(picture, "CSS", seqno);
  const beat = picture.seen.CSS[seqno]?.beat;
  if (beat === undefined || picture.dead.includes(beat.guid)) return { reason: text("not running", "未运行"), next };
  return {
    reason: text("not running, or frozen: its disk heartbeat stopped", "未运行或已挂起: 磁盘心跳已停止"),
    next: text(`end pid ${beat.pid} if it is still there; then ${next.en}`, `如进程 ${beat.pid} 仍存在请先结束它，然后${next.zh}`),
  };
}

function explainMember(picture: Picture, type: MemberType, seqno: number): Finding | undefined {
  const group = picture.state.groups[type];
  if (group.victims.some((victim) => victim.seqno === seqno)) return unfenced(picture, type, seqno);
  if (seatOf(group, seqno)) return late(picture, type, seqno) ?? busy(picture, type, seqno);
  return isActive(picture, type, seqno) ? waiting(picture, type, seqno) : down(picture, type, seqno);
}

function unfenced(picture: Picture, type: MemberType, seqno: number): Finding {
  return {
    reason: text(
      "expelled, but it may still write to the shared disks, so recovery waits",
      "已被踢出，但仍可能写共享存储，故障处理因此等待",
    ),
    next: fenceAdvice(picture, type, seqno),
  };
}

function late(picture: Picture, type: GroupType, seqno: number): Finding | undefined {
  const seconds = Math.floor(picture.seen[type][seqno]?.stillSeconds ?? 0);
  if (seconds < lateSeconds) return undefined;
  const limit = groupOf(picture.state.config, type).diskCheckSeconds;
  const verdict = text(`check the process; it counts as failed after ${limit} s`, `请检查该进程，${limit} 秒后将被认定为故障`);
  return {
    reason: text(`no heartbeat for ${seconds} s`, `已有 ${seconds} 秒没有心跳`),
    next: picture.state.isAutoCheck ? verdict : text("css startup"),
  };
}

function busy(picture: Picture, type: MemberType, seqno: number): Finding | undefined {
  const beat = picture.seen[type][seqno]?.beat;
  if (beat === undefined) return undefined;
  const command = picture.state.groups[type].procedure?.commands.find((each) => each.seqno === seqno && each.sequence > beat.answered);
  if (command) return { reason: text(`running ${command.name}`, `正在执行 ${command.name}`), next: wait };
  if (beat.archiveFailure) {
    const { en, zh } = beat.archiveFailure.text;
    return {
      reason: text(
        `it cannot archive, so its commits will stop and a recovery would fail: ${en}`,
        `无法归档，提交将停止，故障恢复也会失败: ${zh}`,
      ),
      next: text("correct that; then run CHECKPOINT(100) on this node", "请排除该问题，然后在该节点执行 CHECKPOINT(100)"),
    };
  }
  if (beat.status === "OPEN") return undefined;
  const isByOperator = beat.status === "MOUNT" || beat.status === "SUSPEND";
  return { reason: text(`in state ${beat.status}`, `处于 ${beat.status} 状态`), next: isByOperator ? text("alter database open") : wait };
}

function waiting(picture: Picture, type: MemberType, seqno: number): Finding {
  const { config, groups, isAutoCheck } = picture.state;
  const behind = (other: GroupType, at: number): Finding => {
    const name = endpointName(config, other, at);
    return { reason: text(`waiting for ${name}`, `正在等待 ${name}`), next: text(`see ${name}`, `参见 ${name}`) };
  };
  if (!isActive(picture, "CSS", seqno)) return behind("CSS", seqno);
  if (type === "DB" && !seatOf(groups.ASM, seqno)) return behind("ASM", seqno);
  if (!isAutoCheck) return { reason: text("auto check is off", "CSS 自动监控已关闭"), next: text("css startup") };
  const blocker = groups[type].victims[0]?.seqno ?? unreadyMember(picture, type);
  if (blocker !== undefined) return behind(type, blocker);
  if (groups[type].seats.length === 0) {
    const missing = namesOf(picture, type, absentees(picture, type));
    const command = `open force ${groupOf(config, type).name}`;
    return {
      reason: text(`the group opens when all its OK nodes run; missing: ${missing}`, `所有 OK 节点启动后组才会打开，尚缺: ${missing}`),
      next: text(`start them, or run: ${command}`, `启动这些节点，或执行: ${command}`),
    };
  }
  const isFlushing = isOpen(groups[type]) && !isCrashOver(picture, type);
  return {
    reason: isFlushing ? text("the last crash handling is not over", "上次故障处理未真正完成") : text("waiting to join", "正在等待加入"),
    next: wait,
  };
}

function down(picture: Picture, type: MemberType, seqno: number): Finding {
  const beat = lastBeat(picture, type, seqno);
  const departure = picture.state.groups[type].departures[seqno];
  const isAutomatic = isActive(picture, "CSS", seqno) && picture.seen.CSS[seqno]?.beat.autoRestart[type] === true;
  const next = isAutomatic ? text("wait; its dmcss restarts it", "请等待 dmcss 自动拉起") : startHint(picture, type, seqno);
  if (beat === undefined) return { reason: text("never started", "从未启动"), next };
  const cause = departure?.guid === beat.guid ? departure.cause : "exited";
  if (cause === "groupStopped" && !isAutomatic) {
    const command = `ep startup ${groupOf(picture.state.config, type).name}`;
    return {
      reason: text(`not running: ${causes[cause].en}`, `未运行: ${causes[cause].zh}`),
      next: text(`${command}; or ${next.en}`, `${command}；或${next.zh}`),
    };
  }
  const problem = cause === "exited" ? beat.failure?.text : departure?.detail;
  const { en, zh } = problem ?? causes[cause];
  const reason = text(`not running: ${en}`, `未运行: ${zh}`);
  if (problem !== undefined) return { reason, next: text(`correct that first; then ${next.en}`, `请先排除该问题，然后${next.zh}`) };
  if (cause !== "linkLost") return { reason, next };
  const file = malFiles[type];
  return {
    reason,
    next: text(
      `check that the nodes reach each other's MAL_HOST and MAL_PORT in ${file}; then ${next.en}`,
      `请确认各节点能连通 ${file} 中彼此的 MAL_HOST 和 MAL_PORT，然后${next.zh}`,
    ),
  };
}

function startHint({ state: { config } }: Picture, type: GroupType, seqno: number): Text {
  const host = hostOf(config, "ASM", seqno);
  const line = config.diskLoadPath === "" ? commandLines[type] : commandLines[type].replace("dmasmsvr", "dmasmsvrm");
  return text(`on ${host}, run: ${line}`, `在 ${host} 上执行: ${line}`);
}

export function namesOf({ state }: Picture, type: GroupType, seqnos: readonly number[]): string {
  return seqnos.map((seqno) => endpointName(state.config, type, seqno)).join(", ") || "-";
}
