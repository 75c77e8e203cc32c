/** A client calls the ASM server of its own node, which passes the call to the control node. File data takes neither way. */
import type { Credential } from "../link/handshake.ts";
import type { Catalog, Layout } from "./core/catalog.ts";
import type { LabeledDisk } from "./data-disks.ts";

/** ASM's record in the DCR. */
export interface AsmRecord {
  /** The key that clients and peers prove: only a program that can read the shared disks may change them through ASM. */
  readonly token: string;
  /** By group, the disks with the latest catalog. Without it, a mirror that missed writes could pass for current after a restart. */
  readonly currentDisks: Readonly<Record<string, readonly string[]>>;
}

export const asmCredential = (token: string): Credential => ({ claim: {}, keyOf: () => token });

export interface NewDisk {
  readonly path: string;
  /** By default a disk is a failure group of its own. */
  readonly failGroup?: string;
}

export interface LayoutRequest {
  readonly path: string;
  readonly knownGeneration: number;
  readonly offset: number;
  readonly length: number;
}

export type ControlCalls = {
  groupNames: (request: object) => string[];
  catalog: (request: { group: string }) => Catalog;
  disks: (request: object) => LabeledDisk[];
  createGroup: (request: { group: string; copyCount: number; disks: readonly NewDisk[] }) => void;
  dropGroup: (request: { group: string }) => void;
  changeDisks: (request: { group: string; add: readonly NewDisk[]; drop: readonly string[] }) => void;
  setOnline: (request: { group: string; disk: string; isOnline: boolean }) => void;
  reportFailure: (request: { group: string; key: string; life: number }) => void;
  /** Null if the generation is still the known one. Waits while the range is being copied. */
  layout: (request: LayoutRequest) => Layout | null;
  create: (request: { path: string; sizeBytes: number }) => void;
  makeFolder: (request: { path: string }) => void;
  grow: (request: { path: string; sizeBytes: number }) => void;
  truncate: (request: { path: string; sizeBytes: number }) => void;
  /** Within one directory. Replaces a file of that name. */
  rename: (request: { path: string; name: string }) => void;
  remove: (request: { path: string; isRecursive?: boolean }) => void;
  /** Answers after the changes under way, so a file is either removed before it is opened, or seen to be open. */
  open: (request: { path: string }) => Layout;
};

export type ClientCalls = ControlCalls & {
  ping: (request: object) => void;
  close: (request: { path: string }) => void;
};

export type NodeCalls = {
  ping: (request: object) => void;
  openPaths: (request: object) => string[];
  diskKeys: (request: object) => string[];
};

type Calls = Record<string, (request: never) => unknown>;
export type Handlers<Known extends Calls> = {
  [Name in keyof Known]: (request: Parameters<Known[Name]>[0]) => Promise<ReturnType<Known[Name]>>;
};

export const readingCalls: ReadonlySet<string> = new Set<keyof ControlCalls>(["groupNames", "catalog", "disks", "layout", "open"]);

const repeatableChanges: ReadonlySet<string> = new Set<keyof ControlCalls>(["reportFailure", "makeFolder", "grow"]);
const nodeQuestions: ReadonlySet<string> = new Set<keyof NodeCalls>(["openPaths", "diskKeys"]);

/** Such a call is sent again on a new connection or to the next control node, so users of open files do not notice a failover. */
export const isRepeatable = (name: string): boolean => readingCalls.has(name) || repeatableChanges.has(name) || nodeQuestions.has(name);

/** Long enough to clear a large new file. Failed servers are detected by CSS. */
export const callMsMax = 30 * 60_000;
