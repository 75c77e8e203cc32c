/** What the steps of one cutover run share. */
import type { Servers } from "../compare/servers.ts";
import type { RunningTask } from "../compare/task-comparison.ts";
import type { Leader } from "../master/leader.ts";
import type { ServiceContext } from "../master/service-context.ts";
import type { WorkerQuestions } from "../master/worker-questions.ts";
import type { CutoverProgress, CutoverRequest } from "./core/messages.ts";
import type { RecordStore } from "./record.ts";

export interface RunContext {
  readonly master: ServiceContext;
  readonly questions: WorkerQuestions;
  readonly leader: Leader;
  readonly request: CutoverRequest;
  readonly record: RecordStore;
  /** The task that replicates until the switch. With `--back`, that is the way back. */
  readonly task: RunningTask;
  readonly servers: Servers;
  readonly progress: CutoverProgress;
  readonly say: (line: string) => void;
  /** Says a finding that does not stop the cutover. */
  readonly note: (text: string) => void;
  /** Shows this count as `rowsCompared`. */
  readonly count: (rows: () => number) => void;
  /** Resolves when the client asks again, which shows that it is alive. */
  readonly attended: () => Promise<void>;
}
