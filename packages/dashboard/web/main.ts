/** The page. The dashboard and the time range are in the address, so a view can be shared. */
import type { Panel } from "../src/core/model.ts";
import { getDashboards, getFiringAlerts, getLines, type Period, periodOf } from "./api.ts";
import { createChart } from "./chart.ts";

const refreshMs = 10_000;

type Tag = keyof HTMLElementTagNameMap;
const find = <T extends Tag>(tag: T) => document.querySelector(tag) as HTMLElementTagNameMap[T];
const create = <T extends Tag>(tag: T, textContent = "", className = "") =>
  Object.assign(document.createElement(tag), { textContent, className });
const problem = (cause: unknown) => create("p", cause instanceof Error ? cause.message : String(cause), "problem");
const chosen = () => new URLSearchParams(location.hash.slice(1));
const addressWith = (change: Record<string, string>) => `#${new URLSearchParams({ ...Object.fromEntries(chosen()), ...change })}`;

/** Returns the function that refreshes it. */
function addPanel(panel: Panel, signal: AbortSignal): (period: Period) => Promise<void> {
  const [section, figure, message] = [create("section"), create("figure"), create("p", "Loading…")];
  section.ariaLabel = panel.title;
  figure.append(message);
  section.append(create("h2", panel.title), create("small", panel.description), figure);
  find("main").append(section);
  const chart = createChart(figure, panel.unit);
  signal.addEventListener("abort", () => chart.close());
  return async (period) => {
    const lines = await getLines(panel, period, signal).catch((error: unknown) => error as Error);
    if (signal.aborted) return;
    // After a failure the old lines go too: they would pass for current ones.
    const shown = Array.isArray(lines) ? lines : [];
    chart.draw(period.times, shown);
    message.hidden = shown.length > 0;
    message.textContent = Array.isArray(lines) ? "No data in this period" : lines.message;
  };
}

async function showAlerts(signal: AbortSignal): Promise<void> {
  const problems = await getFiringAlerts(signal).catch((error: unknown) => [error]);
  if (!signal.aborted)
    find("aside").replaceChildren(...(problems.length > 0 ? problems.map(problem) : [create("p", "No alerts are firing.")]));
}

async function show(signal: AbortSignal): Promise<void> {
  const range = find("select");
  range.value = chosen().get("seconds") ?? "";
  range.value ||= "3600";
  find("main").replaceChildren();
  const dashboards = await getDashboards(signal);
  const current = dashboards.find(({ id }) => id === chosen().get("dashboard")) ?? dashboards[0];
  if (current === undefined) throw new Error("There are no dashboards. Check dashboard_dir in the topology.");
  document.title = `${current.title} · Skein`;
  const links = dashboards.map(({ id, title }) =>
    Object.assign(create("a", title), { href: addressWith({ dashboard: id }), ariaCurrent: id === current.id ? "page" : null }),
  );
  find("nav").replaceChildren(...links);
  const panels = current.panels.map((panel) => addPanel(panel, signal));
  while (!signal.aborted) {
    const period = periodOf(Date.now(), Number(range.value));
    await Promise.all([showAlerts(signal), ...panels.map((refresh) => refresh(period))]);
    find("time").textContent = `Checked at ${new Date().toLocaleTimeString()}`;
    await new Promise((resolve) => setTimeout(resolve, refreshMs));
  }
}

let view = new AbortController();
function navigate(): void {
  view.abort();
  view = new AbortController();
  const { signal } = view;
  show(signal).catch((error: unknown) => {
    if (!signal.aborted) find("aside").replaceChildren(problem(error));
  });
}

find("select").addEventListener("change", () => location.assign(addressWith({ seconds: find("select").value })));
window.addEventListener("hashchange", navigate);
navigate();
