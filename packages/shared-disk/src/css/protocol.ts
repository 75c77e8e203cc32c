/** What a monitor can ask a CSS. */
import type { MemberType } from "../dcr/core/cluster-config.ts";
import type { Text } from "../text.ts";
import type { DoorbellCalls } from "../voting/doorbell.ts";
import type { Order } from "./core/orders.ts";
import type { Picture } from "./core/picture.ts";

export type CssCalls = DoorbellCalls & {
  /** Takes one of the ten places for monitors, until the connection closes. */
  register(request: { readonly name: string }): { readonly seqno: number; readonly name: string; readonly lastNote: number };
  /** From a scan of the disks that began after the request. */
  status(request: null): CssStatus;
  /** What is wrong with the DCR, voting or DCRV disks, as this CSS sees them. */
  diskProblems(request: null): Text[];
  /** Waits up to a second for new lines. */
  notes(request: { readonly after: number }): Note[];
  /** The caller comes first. */
  monitors(request: null): MonitorInfo[];
  order(request: Order): { readonly resizeId: number };
  autoRestart(request: { readonly type: MemberType; readonly isOn: boolean }): null;
  startup(request: { readonly type: MemberType }): null;
};

/**
 * A member has proved the key on the shared disks. An operator is a monitor on a host of the cluster, or one that has proved the
 * password of ASMSYS. Any other monitor is a guest.
 */
export type CssRole = "member" | "operator" | "guest";

const monitors = ["operator", "guest"] as const;

/** Who may make each call. A guest only reads the cluster's status. */
export const cssCallers: Readonly<Record<keyof CssCalls, readonly CssRole[]>> = {
  ring: ["member"],
  listen: ["member"],
  register: monitors,
  status: monitors,
  diskProblems: monitors,
  notes: monitors,
  monitors,
  order: ["operator"],
  autoRestart: ["operator"],
  startup: ["operator"],
};

export interface CssStatus {
  readonly seqno: number;
  readonly isControl: boolean;
  readonly timeMs: number;
  readonly picture: Picture;
  /** The node that `extend dcrdisk` has written and `extend node` has not yet admitted. */
  readonly pendingSeqno: number | null;
}

export interface Note {
  readonly id: number;
  readonly timeMs: number;
  readonly text: Text;
}

export interface MonitorInfo {
  readonly role: CssRole;
  readonly id: number;
  readonly connectedMs: number;
  readonly address: string;
  readonly name: string;
}

/** `[2024-12-18 16:49:23:812]` */
export function stamp(localTime: string): string {
  return `[${localTime.replace(".", ":")}]`;
}
