import type { Tool } from "../config/tool.ts";
import type { ClusterConfig, GroupType } from "../dcr/core/cluster-config.ts";
import { places } from "../dcr/core/layout.ts";
import { DiskSet, type Quorum } from "../dcr/disk-set.ts";
import { dcrErrors } from "../dcr/errors.ts";
import { probeProcess } from "../dcr/process-identity.ts";
import { type DscError, errors } from "../errors.ts";
import type { Heartbeat, HeartbeatOf } from "./core/heartbeat.ts";
import { votingErrors } from "./errors.ts";

/** Long enough to tell a running clone of this machine from its own last boot. */
const cloneSeconds = 3;

export class VotingFile implements AsyncDisposable {
  readonly #tool: Tool;
  readonly #disks: DiskSet;

  constructor(tool: Tool, disks: DiskSet) {
    this.#tool = tool;
    this.#disks = disks;
  }

  static async open(
    tool: Tool,
    { votingPath, diskLoadPath }: Pick<ClusterConfig, "votingPath" | "diskLoadPath">,
    quorum?: Quorum,
  ): Promise<VotingFile> {
    try {
      return new VotingFile(tool, await DiskSet.open(tool, votingPath ? [votingPath] : diskLoadPath.split(","), "VOTE", quorum));
    } catch (error) {
      const isMissing = [errors.notFound, dcrErrors.wrongDisk, dcrErrors.notInitialized].some((kind) => kind.is(error));
      throw isMissing ? votingErrors.noVotingDisk(votingPath || diskLoadPath) : error;
    }
  }

  read<Type extends GroupType>(type: Type, seqno: number): Promise<HeartbeatOf<Type> | null> {
    return this.#disks.read(places.heartbeat(type, seqno));
  }

  async scan<Type extends GroupType>(type: Type, seqnos: readonly number[]): Promise<Map<number, HeartbeatOf<Type> | null>> {
    return new Map(await Promise.all(seqnos.map(async (seqno) => [seqno, await this.read(type, seqno)] as const)));
  }

  write(type: GroupType, seqno: number, beat: Heartbeat): Promise<void> {
    return this.#disks.write(places.heartbeat(type, seqno), beat);
  }

  problem(): Promise<DscError | null> {
    return this.#disks.problem();
  }

  /** The running process that a region belongs to. One on another host is watched for up to `secondsMax`. */
  async owner(type: GroupType, seqno: number, secondsMax: number): Promise<Heartbeat | undefined> {
    const first = await this.read(type, seqno);
    if (first === null || first.end !== null) return undefined;
    const life = await probeProcess(this.#tool, first.process);
    if (life === "alive" || life === "gone") return life === "alive" ? first : undefined;
    for (let seconds = 0; seconds < (life === "otherBoot" ? cloneSeconds : secondsMax); seconds++) {
      await this.#tool.world.clock.sleep(this.#tool.secondMs, this.#tool.signal);
      const beat = await this.read(type, seqno);
      if (beat === null || beat.end !== null) return undefined;
      if (beat.guid !== first.guid || beat.count !== first.count) return beat;
    }
    return undefined;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#disks[Symbol.asyncDispose]();
  }
}
