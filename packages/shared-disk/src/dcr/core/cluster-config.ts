/** The cluster as dmdcr_cfg.ini describes it and the DCR stores it. A node is the endpoints that share a seqno. */
import { assert } from "@skein/base";

export const nodesMax = 8;
export const groupTypes = ["CSS", "ASM", "DB"] as const;
export type GroupType = (typeof groupTypes)[number];

/** The groups that CSS supervises, in start order. */
export const memberTypes = ["ASM", "DB"] as const;
export type MemberType = (typeof memberTypes)[number];

/** Settings without an effect, kept for `export`. */
export type OtherSettings = Readonly<Record<string, string>>;

/** A DCR of release 0.2.0 may hold any key. The others are left out, because a file with them would be refused. */
export function keptSettings(settings: OtherSettings): OtherSettings {
  return Object.fromEntries(Object.entries(settings).filter(([key]) => key === "DCR_GRP_NETCHK_TIME" || key === "DCR_CHECK_PORT"));
}

export interface ClusterConfig {
  readonly oguid: number;
  /** Empty in a mirrored cluster. */
  readonly votingPath: string;
  /** Comma-separated folders; empty unless the cluster is mirrored. */
  readonly diskLoadPath: string;
  readonly groups: readonly GroupConfig[];
  readonly other: OtherSettings;
}

export interface GroupConfig {
  readonly type: GroupType;
  readonly name: string;
  /** How long a disk heartbeat may stand still. */
  readonly diskCheckSeconds: number;
  /** Sorted by seqno. A removed node leaves a gap. */
  readonly endpoints: readonly Endpoint[];
  readonly other: OtherSettings;
}

/** Settings that were not given are empty or 0. */
export interface Endpoint {
  readonly name: string;
  readonly seqno: number;
  readonly host: string;
  readonly port: number;
  readonly shmKey: number;
  readonly shmSizeMb: number;
  /** Comma-separated folders. */
  readonly loadPath: string;
  readonly other: OtherSettings;
}

export function groupOf(config: ClusterConfig, type: GroupType): GroupConfig {
  const group = config.groups.find((each) => each.type === type);
  assert(group !== undefined, `a validated configuration has a ${type} group`);
  return group;
}

export function endpointOf(config: ClusterConfig, type: GroupType, seqno: number): Endpoint | undefined {
  return groupOf(config, type).endpoints.find((each) => each.seqno === seqno);
}

export function seqnosOf(config: ClusterConfig, type: GroupType): number[] {
  return groupOf(config, type).endpoints.map((each) => each.seqno);
}

export function endpointName(config: ClusterConfig, type: GroupType, seqno: number): string {
  return endpointOf(config, type, seqno)?.name ?? `${type}[${seqno}]`;
}

/** Only ASM endpoints must name their host; the others default to it. */
export function hostOf(config: ClusterConfig, type: GroupType, seqno: number): string {
  return endpointOf(config, type, seqno)?.host || (endpointOf(config, "ASM", seqno)?.host ?? "");
}

export function isSameName(left: string, right: string): boolean {
  return left.toUpperCase() === right.toUpperCase();
}
