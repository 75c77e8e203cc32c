import { type Content, tag } from "../dom.ts";
import { badge, card, count, facts, notice } from "../widgets.ts";
import { api } from "./api.ts";

type Kind = "healthy" | "catching_up" | "short_of_replicas" | "no_quorum";

export async function loadHealth(): Promise<Content> {
  const health = await api<Record<Kind, { count: number; examples: number[] }>>("GET", "/regions/health");
  const { healthy, catching_up: slow, short_of_replicas: short, no_quorum: stuck } = health;
  const total = healthy.count + slow.count + short.count + stuck.count;
  const state =
    stuck.count > 0 ? badge("bad", "Unavailable keys") : healthy.count < total ? badge("warn", "Degraded") : badge("good", "Healthy");
  const named = ({ count: all, examples }: typeof short) =>
    `${all === 1 ? "region" : "regions"} ${examples.join(", ")}${all > examples.length ? " and more" : ""}`;
  return card(
    "Regions",
    total === 0 ? badge("warn", "No reports yet") : state,
    facts({
      Healthy: count(healthy.count),
      "Catching up": count(slow.count),
      "Short of replicas": count(short.count),
      "Without a quorum": count(stuck.count),
    }),
    tag("progress", { max: total, value: healthy.count, "aria-label": "Healthy regions" }),
    stuck.count > 0 &&
      notice("bad", `No reads or writes in ${named(stuck)}.`, "Bring their stores back. If those are gone for good, see Recovery."),
    short.count > 0 && notice("warn", `Replicas are missing in ${named(short)}.`, `pd-ctl region ${short.examples[0]} --why`),
  );
}
