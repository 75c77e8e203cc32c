import type { Content } from "../dom.ts";
import { graph } from "../graph.ts";
import { badge, card, count, duration, facts, notice, table, text } from "../widgets.ts";
import { api, type DrStatus, type RecoveryPoint } from "./api.ts";

export function recoveryPointText({ entries, seconds, partial }: RecoveryPoint): string {
  if (entries === 0) return partial ? "not measured" : "nothing is missing";
  return `${partial ? "at least " : ""}${duration(seconds)} behind (log entries: ${count(entries)})`;
}

export async function loadReplication(dr: DrStatus): Promise<Content> {
  if (dr.state === "majority")
    return card(
      "DR Auto-Sync",
      badge("warn", "off"),
      text("Writes need a majority of the replicas, so a write may be in only one data centre."),
    );
  const history = await api<{ time: number; seconds: number }[]>("GET", "/dr/history");
  const samples = history.map(({ time, seconds }) => [time, seconds < 0 ? null : seconds] as const);
  const tone = dr.state === "sync" ? "good" : "warn";
  const failures = dr.failures.map(({ of, writes, may_lose_data }) => [of, may_lose_data ? badge("bad", "may be lost") : "kept", writes]);
  return [
    card(
      "DR Auto-Sync",
      badge(tone, dr.state),
      facts({
        Primary: dr.primary || "not set",
        "DR centre": dr.dr || "not set",
        Since: new Date(dr.since).toLocaleString(),
        "Recovery point": recoveryPointText(dr.recovery_point),
        "DR copy": dr.acid_consistent ? "consistent" : "not consistent",
      }),
      graph("Recovery point", [{ label: "Behind by", samples }]),
      notice(dr.stores.every(({ health }) => health === "up") ? tone : "warn", `Reason: ${dr.reason}`, dr.next),
      dr.warnings.map((warning) => notice("warn", warning)),
    ),
    card("One more failure", null, table(["If you lose", "Acknowledged writes", "New writes"], failures)),
  ];
}
