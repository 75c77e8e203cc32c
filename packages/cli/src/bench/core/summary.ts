/** From the runs of a case to medians, ratios and a table. */
import type { BenchCase, Metric } from "../benchmark.ts";

export interface ContenderRuns {
  readonly name: string;
  readonly isOurs: boolean;
  readonly missing?: string;
  readonly runs: readonly Readonly<Record<string, number>>[];
}

export interface MetricSummary {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

export interface CaseSummary {
  readonly name: string;
  readonly contenders: readonly {
    readonly name: string;
    readonly isOurs: boolean;
    readonly missing?: string;
    readonly figures: Readonly<Record<string, MetricSummary>>;
    /** How many times better ours is than this peer by the first metric; absent for ours, and where there is nothing to compare. */
    readonly ratio?: number;
  }[];
  readonly verdicts: readonly { readonly goal: string; readonly reached: boolean; readonly aimReached: boolean | null }[];
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

export function summarise(benchCase: Pick<BenchCase, "name" | "metrics" | "goals" | "limits">, all: readonly ContenderRuns[]): CaseSummary {
  const headline = benchCase.metrics[0];
  const ours = all.find(({ isOurs }) => isOurs);
  const oursFigures = summariseRuns(benchCase.metrics, ours?.runs ?? []);
  const contenders = all.map((contender) => {
    const figures = summariseRuns(benchCase.metrics, contender.runs);
    const ratio = headline === undefined || contender.isOurs ? undefined : ratioOf(headline, oursFigures, figures);
    return {
      name: contender.name,
      isOurs: contender.isOurs,
      ...(contender.missing === undefined ? {} : { missing: contender.missing }),
      figures,
      ...(ratio === undefined ? {} : { ratio }),
    };
  });
  const verdicts: { goal: string; reached: boolean; aimReached: boolean | null }[] = [];
  for (const [peer, { must, aim }] of Object.entries(benchCase.goals ?? {})) {
    const ratio = contenders.find(({ name }) => name === peer)?.ratio;
    if (ratio === undefined) continue; // the peer did not run: nothing to say
    verdicts.push({
      goal: `${Number(must.toFixed(2))} × ${peer}${aim === undefined ? "" : ` (aim ${aim} ×)`}: ${ratio.toFixed(2)} ×`,
      reached: ratio >= must,
      aimReached: aim === undefined ? null : ratio >= aim,
    });
  }
  for (const [metric, { must, aim, times }] of Object.entries(benchCase.limits ?? {})) {
    const value = oursFigures[metric];
    const definition = benchCase.metrics.find(({ name }) => name === metric);
    const base = times === undefined ? 1 : contenders.find(({ name }) => name === times)?.figures[metric]?.median;
    if (value === undefined || definition === undefined || base === undefined) continue;
    const [figure, unit] = [value.median / base, times === undefined ? definition.unit : `× ${times}`];
    const within = (limit: number) => (definition.better === "lower" ? figure <= limit : figure >= limit);
    const word = definition.better === "lower" ? "at most" : "at least";
    verdicts.push({
      goal: `${metric} ${word} ${must} ${unit}: ${formatFigure(figure)} ${unit}`,
      reached: within(must),
      aimReached: aim === undefined ? null : within(aim),
    });
  }
  return { name: benchCase.name, contenders, verdicts };
}

export function summariseRuns(metrics: readonly Metric[], runs: ContenderRuns["runs"]): Record<string, MetricSummary> {
  const figures: Record<string, MetricSummary> = {};
  for (const { name } of metrics) {
    const values = runs.map((run) => run[name]).filter((value) => value !== undefined);
    if (values.length > 0) figures[name] = { median: median(values), min: Math.min(...values), max: Math.max(...values) };
  }
  return figures;
}

export function ratioOf(
  metric: Metric,
  ours: Readonly<Record<string, MetricSummary>>,
  peer: Readonly<Record<string, MetricSummary>>,
): number | undefined {
  const a = ours[metric.name]?.median;
  const b = peer[metric.name]?.median;
  if (a === undefined || b === undefined || a <= 0 || b <= 0) return undefined;
  return metric.better === "higher" ? a / b : b / a;
}

/** Three significant digits: 0.0123, 1.23, 12.3, 123, 1 234 567. */
export function formatFigure(value: number): string {
  if (!Number.isFinite(value)) return "-";
  if (value !== 0 && Math.abs(value) < 100) return String(Number(value.toPrecision(3)));
  return String(Math.round(value)).replaceAll(/\B(?=(\d{3})+$)/g, " ");
}

export function renderCase(summary: CaseSummary, metrics: readonly Metric[]): string[] {
  const header = ["", ...metrics.map(titleOf), "Skein's advantage"];
  const rows = summary.contenders.map((contender) =>
    contender.missing === undefined
      ? [
          contender.isOurs ? `${contender.name} (ours)` : contender.name,
          ...metrics.map(({ name }) => figureText(contender.figures[name])),
          contender.ratio === undefined ? "" : `${contender.ratio.toFixed(2)} ×`,
        ]
      : [contender.name, `not run: ${contender.missing}`],
  );
  return [
    `── ${summary.name}`,
    ...renderTable(header, rows),
    ...summary.verdicts.map(
      ({ goal, reached, aimReached }) =>
        `${reached ? "✓" : "✗"} ${goal}${aimReached === null ? "" : aimReached ? ", aim reached" : ", aim not reached"}`,
    ),
  ];
}

export function titleOf({ name, unit }: Metric): string {
  return name === unit ? name : `${name} [${unit}]`;
}

export function figureText(figure: MetricSummary | undefined): string {
  if (figure === undefined) return "-";
  const spread = figure.min === figure.max ? "" : ` (${formatFigure(figure.min)} – ${formatFigure(figure.max)})`;
  return `${formatFigure(figure.median)}${spread}`;
}

export function renderTable(header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const widths = header.map((_, column) =>
    Math.max(...[header, ...rows].map((row) => (row.length === header.length ? (row[column] ?? "").length : 0))),
  );
  const line = (row: readonly string[]) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join("   ")
      .trimEnd();
  return [header, ...rows].map(line);
}
