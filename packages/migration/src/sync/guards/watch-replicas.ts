/** The servers' own replication may be set up beside a task at any time. What it has written stays, and so does its warning. */
import { nativeReplicationRisks } from "../../check/native-replication.ts";
import type { Target } from "../../target/target.ts";
import { type Looker, lookRegularly } from "../look-regularly.ts";
import type { SourceLink } from "../source-link.ts";
import type { RowWarnings } from "./row-warnings.ts";

export interface ReplicaWatch extends Looker {
  readonly source: SourceLink;
  readonly target: Target;
  readonly warnings: Pick<RowWarnings, "raise">;
}

const rhythm = { pauseMsMin: 2000, pauseFactor: 100 };

export function watchReplicas(watch: ReplicaWatch, signal: AbortSignal): Promise<never> {
  const { source, target, warnings } = watch;
  /** An operator who has cleared a warning is not told the same again. */
  const reported = new Set<number>();
  const look = async () => {
    const risks = await nativeReplicationRisks(target.sourceId, await source.get(signal), target, signal);
    for (const risk of risks.filter(({ code }) => !reported.has(code))) {
      reported.add(risk.code);
      warnings.raise(risk.detail, () => risk);
    }
  };
  return lookRegularly(watch, rhythm, look, signal);
}
