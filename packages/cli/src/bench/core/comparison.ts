/** The runs of two commits as one table per case: a row for each metric, with the medians side by side. */
import type { Metric } from "../benchmark.ts";
import { figureText, ratioOf, renderTable, summariseRuns, titleOf } from "./summary.ts";

/** One run of Skein's contender in one case. */
export interface CaseRun {
  readonly name: string;
  readonly metrics: readonly Metric[];
  readonly figures: Readonly<Record<string, number>>;
}

export interface CommitRuns {
  readonly label: string;
  readonly runs: readonly CaseRun[];
}

/** Cases are matched by name, metrics by name and unit. What only one side measures is shown without a ratio. */
export function renderComparison(ours: CommitRuns, theirs: CommitRuns): string[] {
  return [...Map.groupBy([...ours.runs, ...theirs.runs], ({ name }) => name)].flatMap(([name, all]) => {
    const metrics = new Map(all.flatMap((run) => run.metrics).map((metric) => [titleOf(metric), metric]));
    const rows = [...metrics].map(([title, metric]) => {
      const summaryOf = ({ runs }: CommitRuns) => {
        const matching = runs.filter((run) => run.name === name && run.metrics.some((each) => titleOf(each) === title));
        return summariseRuns(
          [metric],
          matching.map(({ figures }) => figures),
        );
      };
      const [now, before] = [summaryOf(ours), summaryOf(theirs)];
      const ratio = ratioOf(metric, now, before);
      return [title, figureText(before[metric.name]), figureText(now[metric.name]), ratio === undefined ? "" : `${ratio.toFixed(2)} ×`];
    });
    return [`── ${name}`, ...renderTable(["", theirs.label, ours.label, "better by"], rows)];
  });
}
