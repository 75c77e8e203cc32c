/** The output of `pd-ctl dr status`. */

import { atLeast, recoveryPointText } from "./measurement.ts";
import type { DrStatus } from "./reports.ts";

const regionsShownMax = 10;
/** A pd-server has no labels, so the failures cannot take its centre into account. */
const pdCaveat = "This counts stores only. If a loss takes half or more of the pd-servers too, the cluster stops until you act.";

export function statusText(status: DrStatus, withWhy: boolean): string {
  if (status.state === "majority") return "DR Auto-Sync is off (replication-mode is majority): a write may be in only one data centre.";
  const named = (text: string) => text || "(not set)";
  const summary = table([
    ["State:", `${status.state} since ${status.since} (state id ${status.state_id})`],
    ["Centres:", `primary ${named(status.primary)}, DR ${named(status.dr)}, by label ${named(status.label_key)}`],
    ["Recovery point:", recoveryText(status)],
    ["DR copy:", status.acid_consistent ? "consistent" : "not consistent: regions may be at different points in time"],
    ["Reason:", status.reason],
    ["Next:", status.next],
    ...status.warnings.map((warning) => ["Warning:", warning]),
  ]);
  return [summary, ...(withWhy ? details(status) : [])].join("\n\n");
}

function recoveryText({ state, recovery_point: point }: DrStatus): string {
  if (state === "sync" || state === "async_wait") return "0: every acknowledged write is in both centres";
  return recoveryPointText(point);
}

function details(status: DrStatus): string[] {
  const stores = status.stores.map(({ id, centre, health, silent_seconds, state_id, paused }) => [
    String(id),
    centre === null ? "-" : status[centre],
    health === "up" ? "up" : `${health} (${silent_seconds} s)`,
    state_id === status.state_id ? "yes" : "no",
    paused ? "paused" : "on",
  ]);
  const failures = status.failures.map(({ of, writes, may_lose_data }) => [of, may_lose_data ? "MAY BE LOST" : "kept", writes]);
  const regions = status.regions
    .slice(0, regionsShownMax)
    .map((region) => [String(region.id), `${atLeast(region)}${region.entries}`, String(region.bytes), String(region.seconds)]);
  return [
    ...section(["STORE", "CENTRE", "HEALTH", "CONFIRMED STATE", "REPLICATION"], stores),
    ...section(["IF YOU LOSE", "ACKNOWLEDGED WRITES", "NEW WRITES"], failures).map((text) => `${text}\n${pdCaveat}`),
    ...section(["REGION BEHIND", "ENTRIES", "BYTES", "SECONDS"], regions),
    ...(status.regions.length > regions.length ? ["For more regions, run: dr status --json"] : []),
  ];
}

function section(header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  return rows.length === 0 ? [] : [table([header, ...rows])];
}

function table(rows: readonly (readonly string[])[]): string {
  const width = (column: number) => Math.max(...rows.map((row) => row[column]?.length ?? 0));
  const line = (row: readonly string[]) => row.map((cell, column) => cell.padEnd(width(column))).join("  ");
  return rows.map((row) => line(row).trimEnd()).join("\n");
}
