/** The layout of `show`. Scripts parse it, so it is the same in every language. */
import {
  type Endpoint,
  endpointName,
  endpointOf,
  type GroupConfig,
  type GroupType,
  type MemberType,
  memberTypes,
  seqnosOf,
} from "../../dcr/core/cluster-config.ts";
import { type CommandName, type GroupState, isOrderly, seatOf } from "../../dcr/core/cluster-state.ts";
import { controlCss } from "./election.ts";
import { candidates, isActive, isCrashOver, lastBeat, type Picture } from "./picture.ts";
import { without } from "./round.ts";

export const closingRule = "=".repeat(114);

const noControlNode = 255;
const widths = {
  css_time: 23,
  inst_name: 14,
  seqno: 10,
  port: 8,
  mode: 13,
  inst_status: 19,
  vtd_status: 13,
  is_ok: 13,
  active: 13,
  guid: 18,
  pid: 18,
  ts: 16,
};
type Column = keyof typeof widths;

const subStates: Readonly<Record<CommandName, string>> = {
  "EP START": "WAIT_STARTUP",
  "EP CHECK": "WAIT_LINK_CHECK",
  "EP START2": "WAIT_REDO",
  "EP RECOVER": "WAIT_EP_RECOVER",
  EP_CRASH: "WAIT_EP_CRASH",
  "EP OPEN": "WAIT_EP_OPEN",
  "EP REAL OPEN": "WAIT_REAL_OPEN",
  "EP STOP": "WAIT_SUSPEND_WORKER",
};

/** dmcss's own console leaves out the time. */
export function showGroups(picture: Picture, groups: readonly GroupConfig[], time?: string): string {
  return [...groups.flatMap((group) => groupLines(picture, group, time)), closingRule].join("\n");
}

export function flag(isTrue: boolean): string {
  return isTrue ? "TRUE" : "FALSE";
}

function groupLines(picture: Picture, { type, name, endpoints }: GroupConfig, time: string | undefined): string[] {
  const index = picture.state.config.groups.findIndex((group) => group.type === type);
  const columns = (Object.keys(widths) as Column[]).filter((column) => column !== "css_time" || time !== undefined);
  const line = (start: string, cell: (column: Column) => string) =>
    start.padEnd(8) +
    columns
      .map((column) => `${cell(column)} `.padEnd(widths[column]))
      .join("")
      .trimEnd();
  const rows = endpoints.map((endpoint) => ({ css_time: time, ...rowOf(picture, type, endpoint) }));
  return [
    `${"=".repeat(19)} group[name = ${name}, seq = ${index}, type = ${type}, Control Node = ${controlOf(picture, type)}] ${"=".repeat(40)}`,
    "",
    ...(type === "CSS" ? restartLines(picture) : stateLines(picture, type)),
    line("ep:", (column) => column),
    ...rows.map((row) => line("", (column) => String(row[column]))),
    "",
  ];
}

function controlOf(picture: Picture, type: GroupType): number {
  return (type === "CSS" ? controlCss(picture) : picture.state.groups[type].view?.control) ?? noControlNode;
}

function restartLines({ state, seen }: Picture): string[] {
  const lines = seqnosOf(state.config, "CSS").flatMap((seqno) => [
    `[${endpointName(state.config, "CSS", seqno)}] auto check = ${flag(state.isAutoCheck)}, global info:`,
    ...memberTypes
      .filter((type) => endpointOf(state.config, type, seqno))
      .map(
        (type) => `[${endpointName(state.config, type, seqno)}] auto restart = ${flag(seen.CSS[seqno]?.beat.autoRestart[type] === true)}`,
      ),
  ]);
  return [...lines, ""];
}

function stateLines(picture: Picture, type: MemberType): string[] {
  const { config, groups } = picture.state;
  const group = groups[type];
  const ok = without(seqnosOf(config, type), group.errors);
  const names = (seqnos: readonly number[]) => seqnos.map((seqno) => endpointName(config, type, seqno)).join(", ") || "NULL";
  const [status, subStatus] = statusOf(group, candidates(picture, type).length > 0);
  return [
    `n_ok_ep = ${ok.length}`,
    "ok_ep_arr(index, seqno):",
    ...ok.map((seqno, index) => `(${index}, ${seqno})`),
    "",
    `sta = ${status}, sub_sta = ${subStatus}`,
    `break ep = ${names(group.lost)}`,
    `recover ep = ${names(group.procedure?.kind === "join" ? (group.view?.joined ?? []) : [])}`,
    "",
    `crash process over flag is ${flag(isCrashOver(picture, type))}`,
  ];
}

function statusOf(group: GroupState, hasCandidates: boolean): readonly [string, string] {
  const command = group.procedure?.commands[0];
  if (group.procedure && command) {
    const starting = command.seqno === group.view?.control ? "Control Node STARTUP" : "Normal Node STARTUP";
    const start = command.name.endsWith("OPEN") ? "EP_OPEN" : starting;
    return [{ start, join: "PROCESS_RECOVER", crash: "PROCESS_CRASH", stop: "STOP" }[group.procedure.kind], subStates[command.name]];
  }
  if (group.victims.length > 0) return [group.seats.length > 0 ? "PROCESS_CRASH" : "SYS_HALT", "WAIT_SYS_HALT"];
  if (group.lost.length > 0) return ["PROCESS_CRASH", "EP_CRASH"];
  if (group.linkCheck !== 0) return ["LINK_CHECK", "WAIT_LINK_CHECK"];
  if (group.seats.length > 0) return ["OPEN", "STARTUP"];
  return hasCandidates ? ["STARTUP", "WAIT_STARTUP"] : ["SHUTDOWN", "STARTUP"];
}

function rowOf(picture: Picture, type: GroupType, { name, seqno, port }: Endpoint): Record<Exclude<Column, "css_time">, string | number> {
  const beat = type === "CSS" ? picture.seen.CSS[seqno]?.beat : lastBeat(picture, type, seqno);
  const { instance, voting, isOk } = type === "CSS" ? cssStatus(picture, seqno) : memberStatus(picture, type, seqno);
  return {
    inst_name: name,
    seqno,
    port,
    mode: controlOf(picture, type) === seqno ? "Control Node" : "Normal Node",
    inst_status: instance,
    vtd_status: voting,
    is_ok: isOk ? "OK" : "ERROR",
    active: flag(isActive(picture, type, seqno)),
    guid: beat?.guid ?? 0,
    pid: beat?.pid ?? 0,
    ts: beat ? beat.guid + beat.count : 0,
  };
}

interface RowStatus {
  readonly instance: string;
  readonly voting: string;
  readonly isOk: boolean;
}

function cssStatus(picture: Picture, seqno: number): RowStatus {
  const beat = picture.seen.CSS[seqno]?.beat;
  if (beat === undefined || beat.end === "SHUTDOWN") return { instance: "SHUTDOWN", voting: "SHUTDOWN", isOk: true };
  const isOk = isActive(picture, "CSS", seqno);
  return { instance: "OPEN", voting: isOk ? "WORKING" : "SYSHALT", isOk };
}

function memberStatus(picture: Picture, type: MemberType, seqno: number): RowStatus {
  const group = picture.state.groups[type];
  const beat = lastBeat(picture, type, seqno);
  const isOk = !group.errors.includes(seqno);
  if (beat === undefined) return { instance: "SHUTDOWN", voting: "SHUTDOWN", isOk };
  const status = (voting: string) => ({ instance: beat.status, voting: beat.end ?? voting, isOk });
  const departure = group.departures[seqno];
  if (departure?.guid === beat.guid) return status(isOrderly(departure.cause) ? "TO SHUTDOWN" : "SYSHALT");
  if (!seatOf(group, seqno) || beat.status === "STARTUP") return status("STARTUP");
  return status(beat.status === "AFTER REDO" ? "STARTUP2" : "WORKING");
}
