import uPlot from "uplot";

const colours = ["#3b82f6", "#e8890c", "#16a572", "#e5484d", "#a06be0", "#0ea5b7", "#d6569f", "#8a9a1b"];
const height = 180;

export interface Line {
  readonly label: string;
  /** One per time; null leaves a gap. */
  readonly values: (number | null)[];
}

export interface Chart {
  /** Without lines, removes the drawing. */
  draw(times: number[], lines: readonly Line[]): void;
  close(): void;
}

export function createChart(parent: HTMLElement, unit: string): Chart {
  let plot: uPlot | undefined;
  let drawnLabels = "";
  const resizes = new ResizeObserver(() => plot?.setSize({ width: parent.clientWidth, height }));
  resizes.observe(parent);
  return {
    draw(times, lines) {
      const data: uPlot.AlignedData = [times, ...lines.map(({ values }) => values)];
      const labels = JSON.stringify(lines.map(({ label }) => label));
      // Reusing the plot keeps the lines hidden that the user has switched off.
      if (labels === drawnLabels) return plot?.setData(data);
      drawnLabels = labels;
      plot?.destroy();
      plot = lines.length === 0 ? undefined : new uPlot(optionsOf(lines, unit, parent.clientWidth), data, parent);
    },
    close() {
      resizes.disconnect();
      plot?.destroy();
    },
  };
}

function optionsOf(lines: readonly Line[], unit: string, width: number): uPlot.Options {
  const axis = { stroke: "#7d8694", grid: { stroke: "#8883", width: 1 }, ticks: { show: false } };
  // Without a cursor, the legend shows the latest values.
  const legend =
    (format: (value: number) => string): uPlot.Series.Value =>
    (plot, _, series, at) => {
      const value = plot.data[series]?.at(at ?? -1);
      return typeof value === "number" ? format(value) : "–";
    };
  const value = legend((each) => formatValue(each, unit));
  const steps = /^(bytes|Bps)$/.test(unit) ? { incrs: Array.from({ length: 56 }, (_, power) => 2 ** power) } : {};
  return {
    width,
    height,
    cursor: { drag: { x: false } },
    scales: { y: { range: (_, min, max) => [Math.min(0, min), max > 0 ? max * 1.1 : 1] } },
    axes: [
      { ...axis, space: 70 },
      { ...axis, ...steps, size: 72, values: (_, ticks) => ticks.map((tick) => formatValue(tick, unit)) },
    ],
    series: [
      { value: legend((seconds) => new Date(seconds * 1000).toLocaleTimeString()) },
      ...lines.map(({ label }, at) => ({ label, value, width: 1.5, stroke: colours[at % colours.length] ?? "" })),
    ],
  };
}

function formatValue(value: number, unit: string): string {
  const short = (number: number) => String(Number(number.toPrecision(3)));
  if (unit === "percentunit") return `${short(value * 100)}%`;
  if (unit === "s") return value > 0 && value < 1 ? `${short(value * 1000)} ms` : `${short(value)} s`;
  if (unit !== "bytes" && unit !== "Bps") return value.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 });
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, Math.abs(value))) / 10));
  return `${short(value / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}${unit === "Bps" ? "/s" : ""}`;
}
