/** A plan is plain data: `--dry-run` prints it, the journal stores it, and the runner carries it out. */
import type { Instance } from "../topology/types.ts";

/** Stages run one after another. */
export type Plan = readonly Stage[];

/** The jobs of a stage run in parallel. A failed job ends the plan once the other jobs of its stage have ended. */
export interface Stage {
  readonly title: string;
  readonly jobs: readonly Job[];
  /** `failures` are only warnings. With `dead-hosts`, the plan continues on the hosts that answer and fails at its end. */
  readonly tolerates?: "failures" | "dead-hosts";
  /** Must pass before the stage begins, is resumed or is undone. */
  readonly guard?: Guard;
  /** Its undo only deletes leftovers, so a failure there is a warning. */
  readonly undoIsCleanup?: boolean;
  /** Even with `--force`, a failure ends the operation: without this stage, its report would be false. */
  readonly isEssential?: boolean;
  /** Once this stage has begun, the operation can only be completed. */
  readonly commits?: boolean;
  /** Ctrl-C does not stop the plan between the previous stage and this one. */
  readonly followsAtOnce?: boolean;
}

/** Steps in order. Neighbouring shell steps share one round trip. A job must be safe to repeat from its start at any point. */
export interface Job {
  readonly label: string;
  /** Where its shell steps and uploads go. */
  readonly target?: Target;
  readonly steps: readonly Step[];
  /** Reverses the steps, however far they got. */
  readonly undo?: readonly Step[];
}

export interface Target extends Pick<Instance, "manageHost" | "sshPort"> {
  /** Use the account given with `--user`, because the deploy user may not exist. */
  readonly firstLogin?: "plain" | "sudo";
  /** Log in with the key that is about to replace the cluster's. */
  readonly usesNextKey?: boolean;
}

export type Step = ShellStep | UploadStep | MemberStep | Guard | RegistryStep | LocalStep;

export interface ShellStep {
  readonly kind: "shell";
  /** What the user sees. The script may hold secrets and is never shown. */
  readonly about: string;
  /** Runs under `set -e`. */
  readonly script: string;
  readonly costMs?: number;
}

export interface UploadStep {
  readonly kind: "upload";
  readonly from: string;
  readonly to: string;
  readonly sizeBytes: number;
}

/** A call to the cluster's APIs about the instance with this id. */
export interface MemberStep {
  readonly kind: "await-ready" | "evict-leaders" | "allow-leaders" | "remove-member" | "await-tombstone";
  readonly id: string;
}

/** Waits until the cluster can serve without this instance. */
export interface Guard {
  readonly kind: "await-spare";
  readonly id: string;
  /** Instances that earlier stages have removed. */
  readonly gone: readonly string[];
}

/** Brings the coordinators' records in line with the topology. */
export type RegistryStep =
  | { readonly kind: "drop-member"; readonly type: "master" | "worker"; readonly name: string }
  | { readonly kind: "set-key"; readonly key: string; readonly value: string | null }
  | { readonly kind: "drop-tombstones" };

export type LocalStep =
  | { readonly kind: "save-meta"; readonly text: string }
  | { readonly kind: "forget-cluster" }
  | { readonly kind: "keep-patch"; readonly from: string; readonly component: string }
  | { readonly kind: "drop-patches" }
  | { readonly kind: "switch-key" }
  | { readonly kind: "pause"; readonly ms: number };

export const shell = (about: string, ...lines: string[]): ShellStep => ({ kind: "shell", about, script: lines.join("\n") });

export const targetOf = ({ manageHost, sshPort }: Target): Target => ({ manageHost, sshPort });

export const hostKeyOf = ({ manageHost, sshPort }: Target): string => `${manageHost}:${sshPort}`;

export function jobOn(instance: Instance, steps: readonly Step[], undo?: readonly Step[]): Job {
  return { label: `${instance.role} ${instance.id}`, target: targetOf(instance), steps, ...(undo && { undo }) };
}

export type Group = readonly [Instance, ...Instance[]];

export function groupsOf(instances: readonly Instance[], keyOf: (instance: Instance) => unknown): Group[] {
  return [...Map.groupBy(instances, keyOf).values()] as [Instance, ...Instance[]][];
}

/** One job for each host, made from the instances on it. */
export function jobsByHost(instances: readonly Instance[], make: (here: Group) => Omit<Job, "label">): Job[] {
  return groupsOf(instances, hostKeyOf).map((here) => ({ label: here[0].manageHost, target: targetOf(here[0]), ...make(here) }));
}

export function localStage(title: string, ...steps: Step[]): Stage {
  return { title, jobs: [{ label: "control machine", steps }], commits: true };
}

/** The stage that reverses this one. */
export function undoOf({ title, jobs, guard, tolerates, undoIsCleanup }: Stage): Stage {
  return {
    title: `Undo: ${title}`,
    jobs: jobs.flatMap(({ undo, ...job }) => (undo ? [{ ...job, steps: undo, ...(job.target && { target: targetOf(job.target) }) }] : [])),
    ...(guard && { guard }),
    ...((undoIsCleanup || tolerates === "failures") && { tolerates: "failures" }),
  };
}

/** For `--force`: no guards, and failures on hosts are warnings. */
export function forced(plan: Plan): Plan {
  return plan.map(({ guard: _guard, ...stage }) =>
    stage.jobs.some((job) => job.target) && !stage.isEssential ? { ...stage, tolerates: "failures" } : stage,
  );
}
