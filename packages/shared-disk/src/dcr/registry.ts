import type { Tool } from "../config/tool.ts";
import { type ClusterState, latestState } from "./core/cluster-state.ts";
import { places, stateWriters } from "./core/layout.ts";
import type { Resize } from "./core/view.ts";
import { DiskSet, type Quorum } from "./disk-set.ts";
import { dcrErrors } from "./errors.ts";
import type { PasswordHash } from "./password.ts";

/** The part of the DCR that tools write while the cluster runs. CSS only reads it. */
export interface Settings {
  /** Of ASMSYS. */
  readonly password: PasswordHash;
  /** Void once the cluster has left the generation that it extends. */
  readonly extension: { readonly generation: number; readonly resize: Resize } | null;
}

/** The DCR: the cluster's configuration and state. */
export class Registry implements AsyncDisposable {
  readonly disks: DiskSet;

  constructor(disks: DiskSet) {
    this.disks = disks;
  }

  /** `paths` names the DCR disk, DCRV disks, or the folders that hold them. */
  static async open(tool: Tool, paths: readonly string[], quorum?: Quorum): Promise<Registry> {
    return new Registry(await DiskSet.open(tool, paths, "DCR", quorum));
  }

  /** The newest stored state. Its writer may have lost control before it took effect. */
  async latestState(): Promise<ClusterState> {
    const state = latestState(await Promise.all(stateWriters.map((writer) => this.stateOf(writer))));
    if (state === undefined) throw dcrErrors.notInitialized(this.disks.name);
    return state;
  }

  stateOf(writer: number): Promise<ClusterState | null> {
    return this.disks.read(places.state(writer));
  }

  writeState(writer: number, state: ClusterState): Promise<void> {
    return this.disks.write(places.state(writer), state);
  }

  async settings(): Promise<Settings> {
    const settings = await this.disks.read<Settings>(places.settings);
    if (settings === null) throw dcrErrors.notInitialized(this.disks.name);
    return settings;
  }

  /** The caller holds the tools' lock. */
  async changeSettings(change: Partial<Settings>): Promise<void> {
    await this.disks.write(places.settings, { ...(await this.settings()), ...change });
  }

  /** What members prove to a CSS. It draws a new one at each start. */
  async cssKey(seqno: number): Promise<string> {
    const key = await this.disks.read<string>(places.cssKey(seqno));
    if (key === null) throw dcrErrors.notInitialized(this.disks.name);
    return key;
  }

  writeCssKey(seqno: number, key: string): Promise<void> {
    return this.disks.write(places.cssKey(seqno), key);
  }

  /** The node that waits for `extend node`. */
  async pending({ generation }: ClusterState): Promise<Resize | null> {
    const { extension } = await this.settings();
    return extension?.generation === generation ? extension.resize : null;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.disks[Symbol.asyncDispose]();
  }
}
