/** The commands that start, stop and expel servers. */

import { checkStop } from "../css/core/orders.ts";
import { activeSeqnos, isActive, isCrashOver, type Picture } from "../css/core/picture.ts";
import { flag } from "../css/core/show.ts";
import { cssErrors } from "../css/errors.ts";
import { type Endpoint, groupOf } from "../dcr/core/cluster-config.ts";
import { isOpen, isSettled, seatOf } from "../dcr/core/cluster-state.ts";
import { text } from "../text.ts";
import { monitorErrors } from "./errors.ts";
import type { Monitor } from "./monitor.ts";
import { endpointNamed, type MemberGroup, memberGroupNamed } from "./names.ts";
import { fullName, notice, reportCleanup, reportSuccess, sendOrder, succeeded } from "./progress.ts";

/** For a process to appear or to end. */
const processMsMax = 60_000;

export async function setAutoRestart(monitor: Monitor, groupName: string, isOn: boolean): Promise<void> {
  const { picture } = await monitor.status();
  await switchAutoRestart(monitor, picture, memberGroupNamed(picture, groupName), isOn);
}

export async function startGroup(monitor: Monitor, groupName: string): Promise<void> {
  const { picture } = await monitor.control();
  const group = memberGroupNamed(picture, groupName);
  const { type, name } = group;
  const inactive = supervised(picture, group).filter(({ seqno }) => !isActive(picture, type, seqno));
  if (inactive.length === 0) throw monitorErrors.allActive(name);
  if (inactive.some(({ seqno }) => restartsItself(picture, group, seqno))) throw monitorErrors.restartsItself(name);
  const asm = picture.state.groups.ASM;
  if (type === "DB" && !(isOpen(asm) && inactive.every(({ seqno }) => seatOf(asm, seqno))))
    throw monitorErrors.asmClosed(groupOf(picture.state.config, "ASM").name);
  for (const endpoint of inactive) {
    const line = notice(`seqno:${endpoint.seqno}`, `EP STARTUP(${endpoint.name})`);
    monitor.report(line);
    await monitor.change(await monitor.css(picture, endpoint.seqno), "startup", { type });
    monitor.report(succeeded(line));
  }
  const areSeated = ({ state }: Picture) => inactive.every(({ seqno }) => seatOf(state.groups[type], seqno));
  await monitor.until(areSeated, processMsMax);
  if (!areSeated(await monitor.until(({ state }) => isSettled(state.groups[type])))) throw monitorErrors.notOpened(name);
  await switchAutoRestart(monitor, picture, group, true).catch((error: unknown) => {
    if (!cssErrors.noStartCommand.is(error)) throw error;
    monitor.report(
      text(`The nodes of ${name} have started, but auto restart stays off`, `组(${name})中的节点启动成功，但打开CSS的自动拉起功能失败`),
    );
  });
  reportSuccess(monitor, picture, `EP STARTUP ${name}`);
}

export async function stopGroup(monitor: Monitor, groupName: string): Promise<void> {
  const control = await monitor.control();
  const { picture, seqno } = control;
  const group = memberGroupNamed(picture, groupName);
  const { type, name } = group;
  // Checked here too, so that a refusal leaves auto restart as it was.
  checkStop(picture, type);
  if (supervised(picture, group).some((each) => restartsItself(picture, group, each.seqno)))
    await switchAutoRestart(monitor, picture, group, false);
  else monitor.report(text(`Auto restart is already off for ${name}`, `组(${name})中节点对应的CSS自动拉起标记已经处于关闭状态`));
  monitor.report(notice(`seqno:${seqno}`, `EP STOP(${name})`));
  await monitor.change(control, "order", { kind: "stop", type });
  await monitor.until((now) => activeSeqnos(now, type).length === 0 && isSettled(now.state.groups[type]));
  reportSuccess(monitor, picture, `EP STOP ${name}`);
}

export async function openForce(monitor: Monitor, groupName: string): Promise<void> {
  const control = await monitor.control();
  const { type, name } = memberGroupNamed(control.picture, groupName);
  await sendOrder(monitor, control, `OPEN FORCE ${name}`, { kind: "openForce", type });
  const picture = await monitor.until(({ state }) => isSettled(state.groups[type]));
  if (!isOpen(picture.state.groups[type])) throw monitorErrors.notOpened(name);
  reportSuccess(monitor, picture, `OPEN FORCE ${name}`);
}

export async function haltEndpoint(monitor: Monitor, groupName: string, endpointName: string): Promise<void> {
  const control = await monitor.control();
  const group = memberGroupNamed(control.picture, groupName);
  const { seqno, name } = endpointNamed(group, endpointName);
  const command = `EP HALT ${group.name}.${name}`;
  await sendOrder(monitor, control, command, { kind: "halt", type: group.type, seqno });
  const picture = await monitor.until(
    ({ state }) => state.groups[group.type].victims.every((victim) => victim.seqno !== seqno),
    processMsMax,
  );
  reportSuccess(monitor, picture, command);
}

export async function declareCrashed(monitor: Monitor, groupName: string, endpointName: string): Promise<void> {
  const control = await monitor.control();
  const group = memberGroupNamed(control.picture, groupName);
  const { seqno, name } = endpointNamed(group, endpointName);
  const command = `EP CRASH ${group.name} ${name}`;
  await sendOrder(monitor, control, command, { kind: "crash", type: group.type, seqno });
  const { en, zh } = succeeded(notice(fullName(control), command));
  monitor.report(text(`${en}; wait for CSS to finish`, `${zh}，请等待CSS处理完成`));
}

export async function checkCrashOver(monitor: Monitor, groupName: string): Promise<void> {
  const { picture, name } = await monitor.control();
  const { type } = memberGroupNamed(picture, groupName);
  monitor.report(text("Check whether crash handling is over", "检查故障处理是否结束"));
  monitor.report(text(`Group crash process over flag: ${flag(isCrashOver(picture, type))}`), name);
  reportSuccess(monitor, picture, `CHECK CRASH OVER ${groupName.toLowerCase()}`);
}

export async function setAutoCheck(monitor: Monitor, isOn: boolean): Promise<void> {
  const control = await monitor.control();
  const command = isOn ? "CSS STARTUP" : "CSS STOP";
  await sendOrder(monitor, control, command, { kind: "autoCheck", isOn });
  reportSuccess(monitor, control.picture, command);
}

export async function runByHand(monitor: Monitor, kind: "break" | "recover", groupName: string): Promise<void> {
  const control = await monitor.control();
  const { type, name } = memberGroupNamed(control.picture, groupName);
  const command = `EP ${kind.toUpperCase()} ${name}`;
  await sendOrder(monitor, control, command, { kind, type });
  reportSuccess(monitor, await monitor.until(({ state }) => isSettled(state.groups[type]), processMsMax), command);
}

/** The endpoints whose own CSS is running. */
function supervised(picture: Picture, group: MemberGroup): Endpoint[] {
  return group.endpoints.filter(({ seqno }) => isActive(picture, "CSS", seqno));
}

function restartsItself(picture: Picture, { type }: MemberGroup, seqno: number): boolean {
  return picture.seen.CSS[seqno]?.beat.autoRestart[type] === true;
}

async function switchAutoRestart(monitor: Monitor, picture: Picture, group: MemberGroup, isOn: boolean): Promise<void> {
  const verb = isOn ? text("on", "打开") : text("off", "关闭");
  for (const { seqno, name } of supervised(picture, group)) {
    const line = text(
      `Notify CSS(seqno:${seqno}) to turn ${verb.en} auto restart of ${name}`,
      `通知CSS(seqno:${seqno})${verb.zh}节点(${name})的自动拉起功能`,
    );
    monitor.report(line);
    await monitor.change(await monitor.css(picture, seqno), "autoRestart", { type: group.type, isOn });
    monitor.report(succeeded(line));
  }
  reportCleanup(monitor, picture);
  monitor.report(succeeded(text(`Turn ${verb.en} auto restart`, `${verb.zh}CSS自动拉起功能`)));
}
