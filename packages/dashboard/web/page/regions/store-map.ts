/** Stores nested by their labels, such as centre and rack, and what is wrong with those that are not up. */
import { type Content, tag } from "../dom.ts";
import { badge, card, count, notice, row, text } from "../widgets.ts";
import { api, type DrStatus, type Store } from "./api.ts";

const levelsMax = 2;
const explainedMax = 10;

const labelOf = ({ store }: Store, key: string) => store.labels?.find((label) => label.key === key)?.value;

export async function loadStoreMap(stores: readonly Store[], dr: DrStatus): Promise<Content> {
  const troubled = stores.filter(({ store }) => store.state_name !== "Up");
  const [config, reasons] = await Promise.all([
    api<{ "location-labels": string }>("GET", "/config/replicate"),
    Promise.all(troubled.slice(0, explainedMax).map(explain)),
  ]);
  const used = stores.flatMap(({ store }) => store.labels?.map(({ key }) => key) ?? []);
  const levels = [...new Set([dr.label_key, ...config["location-labels"].split(","), ...used])].filter((key) => used.includes(key));
  return [
    card("Stores", `${stores.length - troubled.length} of ${stores.length} up`, places(stores, levels.slice(0, levelsMax), dr)),
    troubled.length > 0 &&
      card("Needs attention", null, reasons, troubled.length > explainedMax && text("For the others: pd-ctl store ID --why")),
  ];
}

async function explain({ store: { id } }: Store): Promise<Content> {
  const { reasons } = await api<{ reasons: { what: string; next: string }[] }>("GET", `/store/${id}/why`);
  return reasons.map(({ what, next }) => notice("warn", `Store ${id}: ${what}`, next));
}

function places(stores: readonly Store[], [key, ...inner]: readonly string[], dr: DrStatus): Content {
  if (key === undefined) return tag("div", { class: "grid" }, stores.map(tile));
  const groups = [...Map.groupBy(stores, (store) => labelOf(store, key) ?? "(not set)")].sort(([a], [b]) => a.localeCompare(b));
  const boxes = groups.map(([value, members]) => {
    const isCentre = dr.state !== "majority" && key === dr.label_key && [dr.primary, dr.dr].includes(value);
    const title = `${key} ${value}${isCentre ? ` (${value === dr.primary ? "primary" : "DR"})` : ""}`;
    return tag("div", { class: "box stack place", role: "group", "aria-label": title }, tag("h3", {}, title), places(members, inner, dr));
  });
  return tag("div", { class: "grid" }, boxes);
}

function tile({ store, status }: Store): Content {
  const tone = store.state_name === "Up" ? "good" : store.state_name === "Offline" ? "warn" : "bad";
  // A new leader knows nothing of the disk of a store that has not reported to it.
  const space = status.capacity === "0B" ? "" : ` · ${status.available} of ${status.capacity} free`;
  return tag(
    "div",
    { class: `box stack store ${tone}` },
    row(tag("h3", {}, `Store ${store.id}`), badge(tone, store.state_name)),
    text(store.address),
    tag("small", {}, `Regions ${count(status.region_count)} · leaders ${count(status.leader_count)}${space}`),
  );
}
