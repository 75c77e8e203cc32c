import type { Dashboard, Panel } from "../src/core/model.ts";
import type { Line } from "./chart.ts";

type Labels = Readonly<Record<string, string>>;

const answerMsMax = 30_000;
const pointCount = 300;

/** The seconds at which all panels are sampled. */
export interface Period {
  readonly times: number[];
  readonly step: number;
}

export function periodOf(nowMs: number, seconds: number): Period {
  const step = Math.ceil(seconds / pointCount);
  return { step, times: Array.from({ length: pointCount + 1 }, (_, at) => Math.floor(nowMs / 1000) - (pointCount - at) * step) };
}

async function get<T>(path: string, signal: AbortSignal): Promise<T> {
  const response = await fetch(path, { signal: AbortSignal.any([signal, AbortSignal.timeout(answerMsMax)]) });
  const { data, error } = (await response.json().catch(() => ({}))) as { data?: T; error?: string };
  if (data === undefined) throw new Error(error ?? `HTTP status ${response.status}`);
  return data;
}

export const getDashboards = (signal: AbortSignal): Promise<Dashboard[]> => get("api/dashboards", signal);

export async function getFiringAlerts(signal: AbortSignal): Promise<string[]> {
  const { alerts } = await get<{ alerts: { state: string; labels: Labels; annotations: Labels }[] }>("api/v1/alerts", signal);
  return alerts
    .filter(({ state }) => state === "firing")
    .map(({ labels, annotations }) => `${labels.alertname}: ${annotations.summary ?? ""}`)
    .sort();
}

export async function getLines({ targets }: Panel, { times, step }: Period, signal: AbortSignal): Promise<Line[]> {
  const lines: Line[] = [];
  for (const { expr, legendFormat } of targets) {
    const query = new URLSearchParams({ query: expr, start: String(times[0]), end: String(times.at(-1)), step: String(step) });
    const { result } = await get<{ result: { metric: Labels; values: [number, string][] }[] }>(`api/v1/query_range?${query}`, signal);
    for (const { metric, values } of result) {
      const byTime = new Map(values);
      const label = legendFormat.replaceAll(/{{\s*(\w+)\s*}}|^__auto$/g, (_, name: string) => metric[name] ?? "");
      lines.push({
        label: label || Object.values(metric).join(" "),
        values: times.map((time) => Number(byTime.get(time))).map((value) => (Number.isFinite(value) ? value : null)),
      });
    }
  }
  return lines;
}
