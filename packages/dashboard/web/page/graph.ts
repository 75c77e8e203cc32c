/** A duration over time, from the samples that a server keeps. */
import { type Chart, createChart } from "../chart.ts";
import { type Tag, tag } from "./dom.ts";
import { duration } from "./widgets.ts";

/** Unix seconds, and the duration in seconds or null where it was not measured. */
export type Samples = readonly (readonly [number, number | null])[];

const charts = new Map<HTMLElement, Chart>();

export function graph(title: string, lines: readonly { readonly label: string; readonly samples: Samples }[]): Tag {
  const all = lines.flatMap(({ samples }) => samples);
  const times = [...new Set(all.map(([time]) => time))].sort((a, b) => a - b);
  if (times.length < 2) return tag("small", {}, `${title}: collecting samples.`);
  const highest = all.reduce((max, [, value]) => Math.max(max, value ?? 0), 0);
  const caption = `${title} over the last ${duration((times.at(-1) ?? 0) - (times[0] ?? 0))}; highest ${duration(highest)}`;
  const draw = (element: HTMLElement) => {
    for (const [other, chart] of charts) if (!other.isConnected && charts.delete(other)) chart.close();
    const chart = charts.get(element) ?? createChart(element, "s");
    charts.set(element, chart);
    const aligned = lines.map(({ label, samples }) => {
      const byTime = new Map(samples);
      return { label, values: times.map((time) => byTime.get(time) ?? null) };
    });
    chart.draw(times, aligned);
  };
  return tag("figure", {}, tag("figcaption", {}, caption), { ...tag("div", { "aria-hidden": "true" }), draw });
}
