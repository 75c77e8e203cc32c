/** Moves leaders off stores whose labels reject them. */
import { rejectsLeaders, type ScheduleContext } from "../context.ts";
import { defineScheduler, wholeRange } from "./definition.ts";
import { draw, idle, isFree, leaderCandidates, type ScheduleResult, transfer } from "./scheduler.ts";

export const labelScheduler = defineScheduler({
  type: "label",
  purpose: "schedule regions according to the label",
  limit: "leader",
  defaults: { ranges: [wholeRange] },
  run: labelLeaders,
});

function labelLeaders(context: ScheduleContext): ScheduleResult {
  for (const store of context.view.stores()) {
    if (!rejectsLeaders(context, store) || store.leaderCount === 0) continue;
    const region = draw(context, store.meta.id, "leader");
    if (region === null || !isFree(context, region)) continue;
    const [target] = leaderCandidates(context, region);
    if (target !== undefined) return { operators: [[transfer("label-reject-leader", ["leader"], region, target.meta.id)]], summary: "" };
  }
  return idle("no leader is on a store that rejects leaders");
}
