/** Plans as users see them: without scripts and file contents, which may hold secrets. */
import { posix } from "node:path";
import type { Plan, Step } from "./plan.ts";

export interface PlanSummary {
  readonly stages: readonly {
    readonly title: string;
    readonly guard?: string;
    readonly jobs: readonly { readonly label: string; readonly steps: readonly string[] }[];
  }[];
  readonly estimated_seconds: number;
}

export function summarize(plan: Plan, concurrency: number): PlanSummary {
  const stages = plan.filter(({ jobs }) => jobs.length > 0);
  const stageMs = stages.map(({ jobs }) => {
    const jobMs = jobs.map(({ steps }) => sum(steps.map(costMsOf)));
    return Math.max(...jobMs, sum(jobMs) / concurrency);
  });
  return {
    stages: stages.map(({ title, guard, jobs }) => ({
      title,
      ...(guard && { guard: describeStep(guard) }),
      jobs: jobs.map(({ label, steps }) => ({ label, steps: steps.map(describeStep) })),
    })),
    estimated_seconds: Math.ceil(sum(stageMs) / 1000),
  };
}

export function formatSummary({ stages, estimated_seconds }: PlanSummary): string {
  const lines = stages.flatMap(({ title, guard, jobs }, index) => [
    `${index + 1}. ${title}`,
    ...(guard === undefined ? [] : [`   first ${guard}`]),
    ...jobs.flatMap(({ label, steps }) => [`   ${label}`, ...steps.map((step) => `     - ${step}`)]),
  ]);
  return [...lines, `Estimated time: ${estimated_seconds} s. This was a dry run; nothing was changed.`].join("\n");
}

/** Completes the sentence "failed to ...". */
export function describeStep(step: Step): string {
  switch (step.kind) {
    case "shell":
      return step.about;
    case "upload":
      return `upload ${posix.basename(step.from)} (${Math.ceil(step.sizeBytes / 2 ** 20)} MiB)`;
    case "await-ready":
      return `wait until ${step.id} is ready`;
    case "await-spare":
      return `check that the cluster can serve without ${step.id}`;
    case "await-tombstone":
      return `wait until all regions have left ${step.id}`;
    case "evict-leaders":
      return `move leaders away from ${step.id}`;
    case "allow-leaders":
      return `allow leaders on ${step.id} again`;
    case "remove-member":
      return `remove ${step.id} from the cluster's members`;
    case "drop-member":
      return `remove the record of ${step.type} ${step.name}`;
    case "set-key":
      return `${step.value === null ? "clear" : "set"} ${step.key} in the placement driver`;
    case "drop-tombstones":
      return "remove the records of tombstone stores";
    case "save-meta":
      return "write meta.yaml";
    case "forget-cluster":
      return "delete the cluster's metadata and keys";
    case "keep-patch":
      return `keep the patch for future ${step.component} instances`;
    case "drop-patches":
      return "delete kept patches";
    case "switch-key":
      return "replace the cluster's private key";
    case "pause":
      return `pause for ${step.ms / 1000} s`;
  }
}

/** For steps that share a round trip, so that nobody knows which of them is running. */
export function describeBatch(steps: readonly Step[]): string {
  const slowest = steps.reduce((most, step) => (costMsOf(step) > costMsOf(most) ? step : most));
  return `${steps.length > 1 ? `${steps.length} steps, including: ` : ""}${describeStep(slowest)}`;
}

/** Assumes a local network and a lightly loaded cluster. */
function costMsOf(step: Step): number {
  if (step.kind === "shell") return step.costMs ?? 20;
  if (step.kind === "upload") return step.sizeBytes / 50_000;
  if (step.kind === "pause") return step.ms;
  return step.kind === "await-ready" || step.kind === "evict-leaders" ? 1500 : 50;
}

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);
