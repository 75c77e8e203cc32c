/** Balances leaders and peers within one key range. */
import { hexOfKey, keyOfHex, percentBytes } from "../../../core/keys.ts";
import { balanceLeader } from "./balance-leader.ts";
import { balanceRegion } from "./balance-region.ts";
import { defineScheduler, type SchedulerConfig, wholeRange } from "./definition.ts";
import { rangeView } from "./range-view.ts";

export const scatterRangeScheduler = defineScheduler({
  type: "scatter-range",
  purpose: "scatter range",
  defaults: { "range-name": "", ...wholeRange },
  name: "scatter-range",
  instance: (config) => textOf(config["range-name"]),
  args: {
    fromRequest: ({ body }) => {
      const name = textOf(body["range_name"]);
      // Keys arrive percent-encoded, as in a query.
      const key = (item: string) => percentBytes(textOf(body[item]), true);
      if (name === "") return { refusal: "missing range name" };
      const given = [body["start_key"], body["end_key"]].filter((each) => each != null);
      // One end may be left open, unless it looks misspelt.
      const hasOthers = Object.keys(body).some((item) => !["name", "range_name", "start_key", "end_key"].includes(item));
      if (given.length < (hasOthers ? 2 : 1) || given.some((each) => typeof each !== "string"))
        return { refusal: 'give start_key and end_key as strings; "" leaves that end open' };
      return { config: scatterRangeConfig(name, key("start_key"), key("end_key")) };
    },
    parse: ([start, end, name]) => (name === undefined ? null : { "range-name": name, "start-key": start, "end-key": end }),
    format: (config) => ["start-key", "end-key", "range-name"].map((item) => textOf(config[item])),
  },
  run: (context, scheduler) => {
    const start = keyOfHex(textOf(scheduler.config["start-key"])) ?? new Uint8Array();
    const end = keyOfHex(textOf(scheduler.config["end-key"])) ?? new Uint8Array();
    const within = { ...context, view: rangeView(context.view, start, end) };
    const leaders = balanceLeader(within, { batch: 1, description: `${scheduler.name}-leader` });
    return leaders.operators.length > 0 ? leaders : balanceRegion(within, `${scheduler.name}-region`);
  },
});

export function scatterRangeConfig(name: string, startKey: Uint8Array, endKey: Uint8Array): SchedulerConfig {
  return { "range-name": name, "start-key": hexOfKey(startKey), "end-key": hexOfKey(endKey) };
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}
