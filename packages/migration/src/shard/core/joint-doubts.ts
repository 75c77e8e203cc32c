/** Ways in which one run of a statement in the target may not do what the shards' own runs did. */
import { partitionBounds } from "../../target/core/partition-bounds.ts";
import { sameAs } from "./decide.ts";
import type { AlterRequest, Group } from "./group.ts";

/** `isLate`: the statement ran before the shard came to it. */
export function jointDoubts({ members }: Group, request: AlterRequest, isLate: boolean): string[] {
  const theirs = members.filter(sameAs(request)).flatMap(({ waiting }) => (waiting?.request.kind === "alter" ? waiting.request : []));
  const doubts: string[] = [];
  if (request.zone !== undefined && theirs.some(({ zone = request.zone }) => zone !== request.zone))
    doubts.push("its shards defined a default or partition bound in different time zones, and the target has that of one");
  if (!request.changes.some(({ effect }) => effect.kind === "together" && effect.reason === "removesRows")) return doubts;
  if (haveOtherBounds(new Set([request, ...theirs]))) doubts.push("shards with different bounds dropped or truncated a partition");
  if (isLate) doubts.push("a shard dropped or truncated a partition after the target had, so its rows stay");
  return doubts;
}

function haveOtherBounds(requests: ReadonlySet<AlterRequest>): boolean {
  const all = [...requests].flatMap(({ before }) => partitionBounds(before.partitioning ?? "")).filter(({ isLiteral }) => isLiteral);
  const last = new Map(all.map(({ name, bound }) => [name, bound]));
  return all.some(({ name, bound }) => last.get(name) !== bound);
}
