/**
 * Tells a server that the source's address has left for good from one of several behind a load balancer, or one that follows the new
 * primary: the first no longer gets what the other logs.
 */

import { comparePositions, gtidSetIntersect, type Position } from "@skein/mysql";
import { lastNumbersOf } from "./binlog-state.ts";

export interface ServerLook {
  readonly server: string;
  readonly end: Position;
  /** MariaDB: the last GTID of each server in each domain. The domain's number alone also grows by a server's own writes. */
  readonly lastGtids: readonly string[];
}

export interface Looks {
  /** Over the connection that the task has kept. */
  readonly kept: ServerLook;
  /** Over a new one. */
  readonly fresh: ServerLook;
}

/** `following`: it has made progress since the `first` looks, or lacks nothing that they showed. */
export function standingOf(first: Looks, now: Looks): "following" | "unknown" | "behind" {
  if (first.kept.server !== now.kept.server || first.fresh.server !== now.fresh.server) return "following";
  const goal = first.fresh.end.gtidSet;
  if (goal === null || goal.isEmpty) {
    if (comparePositions(first.kept.end, now.kept.end) !== 0) return "following";
    return comparePositions(first.fresh.end, now.fresh.end) === 0 ? "unknown" : "behind";
  }
  const shareOf = ({ end, lastGtids }: ServerLook): string => {
    if (goal.flavor === "mysql") return end.gtidSet === null ? "" : gtidSetIntersect(goal, end.gtidSet).toString();
    const logged = lastNumbersOf(lastGtids.join());
    return goal.gtids
      .map(({ domain, server, sequence }) => {
        const origin = `${domain}-${server}`;
        const last = logged.get(origin) ?? 0n;
        return `${origin}-${last < sequence ? last : sequence}`;
      })
      .join();
  };
  const share = shareOf(now.kept);
  return share === goal.toString() || share !== shareOf(first.kept) ? "following" : "behind";
}
