import type { OkResult, StatementResult } from "../context/result.ts";
import type { RowSink } from "./request.ts";
import type { SessionState } from "./session-state.ts";

/** ROW_COUNT() is -1 after a statement that returned rows. */
const rowsSent: OkResult = { kind: "ok", affectedRows: -1 };

/** Nothing is sent before the first row is ready, so that a statement that fails early can still be repeated. */
export async function sendResult(state: SessionState, result: StatementResult, sink: RowSink): Promise<OkResult> {
  if (result.kind === "ok") return result;
  let count = 0;
  for await (const rows of result.batches) {
    state.interruption.signal.throwIfAborted();
    if (rows.length === 0) continue;
    state.canRetry = false;
    count += rows.length;
    await sink.write(result.columns, rows);
  }
  if (count === 0) await sink.write(result.columns, []);
  state.foundRows = result.foundRows?.() ?? count;
  return rowsSent;
}
