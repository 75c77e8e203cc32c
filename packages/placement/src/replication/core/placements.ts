/** Regions grouped by the stores of their voters, so that a question about a failure need not visit every region. */
import type { PeerRole, RegionId, RegionView } from "../../core/model.ts";
import type { Placement } from "./facts.ts";

interface Group extends Placement {
  readonly key: string;
  readonly regions: Set<RegionId>;
}

export class Placements {
  readonly #groups = new Map<string, Group>();
  /** Null if no leader has reported the region to this member, so its peers may be out of date. */
  readonly #byRegion = new Map<RegionId, Group | null>();

  get regionCount(): number {
    return this.#byRegion.size;
  }

  all(): readonly Placement[] {
    return [...this.#groups.values()];
  }

  /** Null removes the region. */
  set(id: RegionId, region: RegionView | null): void {
    const before = this.#byRegion.get(id);
    before?.regions.delete(id);
    if (before?.regions.size === 0) this.#groups.delete(before.key);
    if (region === null) this.#byRegion.delete(id);
    else this.#byRegion.set(id, region.leaderPeerId === 0 ? null : this.#join(region));
  }

  #join({ meta }: RegionView): Group {
    const votersAnd = (also: PeerRole) =>
      meta.peers
        .filter(({ role }) => role === "voter" || role === also)
        .map(({ storeId }) => storeId)
        .sort((a, b) => a - b);
    const [incoming, outgoing] = [votersAnd("incomingVoter"), votersAnd("demotingVoter")];
    const quorums = incoming.join() === outgoing.join() ? [incoming] : [incoming, outgoing];
    const key = quorums.join(" ");
    const group = this.#groups.get(key) ?? { key, quorums, regions: new Set() };
    this.#groups.set(key, group);
    group.regions.add(meta.id);
    return group;
  }
}
