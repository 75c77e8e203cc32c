/** A cutover's state and its dry run. The switch itself needs dmctl, which runs the hook. */
import type { Message } from "@skein/rpc";
import { type ApiHandler, ask, param } from "./ask-master.ts";

export const cutoverHandlers: Readonly<Record<string, ApiHandler>> = {
  getCutover: async (request, context) =>
    shown(await ask(context, "Cutover", { task: param(request, "task-name"), op: "status" }, request.signal)),
  dryRunCutover: async (request, context) => {
    const { run, back = false, allow_skipped: allowSkipped = false, allow_extra: allowExtra = false, accept = [] } = request.body;
    const wanted = { task: param(request, "task-name"), op: "dry-run", run, back, allowSkipped, allowExtra, accept, takesOver: true };
    return shown(await ask(context, "Cutover", wanted, request.signal));
  },
};

function shown({ phase, running, back, verdict, lines, error, rowsCompared, readOnlyMs }: Message) {
  return { phase, running, back, verdict, lines, error, rows_compared: rowsCompared, read_only_ms: Math.round(Number(readOnlyMs)) };
}
