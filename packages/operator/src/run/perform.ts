/** What each kind of step does. */
import { dirname, join } from "node:path";
import type { World } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { describeBatch, describeStep } from "../plan/describe.ts";
import type { Job, ShellStep, Step, Target } from "../plan/plan.ts";
import type { Host, RunOptions } from "../remote/host.ts";
import { parseMeta } from "../topology/meta.ts";
import { type Cluster, type ClusterStore, keyFileOf, nextKeyFileOf } from "./cluster-store.ts";
import type { MemberSteps } from "./member-steps.ts";
import type { Report } from "./progress.ts";

export interface Tools {
  readonly world: World;
  readonly cluster: Cluster;
  readonly clusters: ClusterStore;
  readonly members: MemberSteps;
  readonly hostOf: (target: Target) => Host;
  readonly waitMs: number;
}

const stepMark = "--tiup-step--";
const patchBytesMax = 2 ** 31 - 1;

export const patchFileOf = (cluster: Cluster, component: string): string => join(cluster.folder, "patch", `${component}.tar.gz`);

export async function performJob(tools: Tools, { steps, target }: Job, report: Report): Promise<void> {
  let batch: ShellStep[] = [];
  for (const [index, step] of steps.entries()) {
    if (step.kind !== "shell") {
      report(describeStep(step));
      await performStep(tools, step, target, report);
      continue;
    }
    batch.push(step);
    if (steps[index + 1]?.kind === "shell") continue;
    report(describeBatch(batch));
    await runShellSteps(tools.hostOf(target as Target), batch, {
      sudo: target?.firstLogin === "sudo",
      timeoutMs: tools.waitMs * batch.length,
    });
    batch = [];
  }
}

/** One round trip; returns the output. The marks in the output show which step failed. */
export async function runShellSteps(host: Host, steps: readonly ShellStep[], options: RunOptions): Promise<string> {
  const script = ["set -e; umask 022; exec 2>&1", ...steps.map((step) => `echo ${stepMark}\n(\n${step.script}\n)`)].join("\n");
  const { code, stdout } = await host.run(script, options);
  const outputs = stdout.split(`${stepMark}\n`);
  if (code === 0) return outputs.join("");
  const about = steps[outputs.length - 2]?.about ?? "run a script";
  throw operationErrors.stepFailed([`${about} on ${host.label}`, outputs.at(-1)?.trim().slice(-2000) || `exit code ${code}`]);
}

async function performStep(tools: Tools, step: Exclude<Step, ShellStep>, target: Target | undefined, report: Report): Promise<void> {
  const { world, cluster, clusters, members } = tools;
  switch (step.kind) {
    case "upload":
      return tools.hostOf(target as Target).upload(step.from, step.to);
    case "await-ready":
      return members.awaitReady(step, report);
    case "await-spare":
      return members.awaitSpare(step, report);
    case "await-tombstone":
      return members.awaitTombstone(step, report);
    case "evict-leaders":
      return members.evictLeaders(step, report);
    case "allow-leaders":
      return members.allowLeaders(step, report);
    case "remove-member":
      return members.removeMember(step, report);
    case "drop-member":
    case "set-key":
    case "drop-tombstones":
      return members.updateRecords(step);
    case "save-meta":
      return clusters.save(cluster.name, parseMeta(cluster.meta.topology.kind, step.text, "meta.yaml"));
    case "forget-cluster":
      return clusters.remove(cluster.name);
    case "keep-patch":
      await world.disk.makeFolder(join(cluster.folder, "patch"));
      return world.disk.writeFileAtomic(
        patchFileOf(cluster, step.component),
        await world.disk.readFile(step.from, { limitBytes: patchBytesMax }),
      );
    case "drop-patches":
      return world.disk.remove(join(cluster.folder, "patch"), { recursive: true });
    case "switch-key":
      return switchKey(world, cluster);
    case "pause":
      return world.clock.sleep(step.ms);
  }
}

async function switchKey({ disk }: World, cluster: Cluster): Promise<void> {
  const [current, next] = [keyFileOf(cluster), nextKeyFileOf(cluster)];
  for (const suffix of ["", ".pub"]) if ((await disk.stat(next + suffix)) !== null) await disk.rename(next + suffix, current + suffix);
  await disk.syncFolder(dirname(current));
}
