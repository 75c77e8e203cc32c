import { copyBytes } from "@skein/base";
import { coprocessor } from "@skein/kvproto";
import { decodeKey } from "@skein/kvproto/keys";
import type { Input } from "@skein/rpc";
import type { RegionContext } from "../region-kv.ts";
import { encodedRange } from "../txn/ranges.ts";
import type { Transactions } from "../txn/transactions.ts";
import type { ScanRunner } from "./scan-job.ts";

interface Services {
  readonly transactions: Transactions;
  readonly runScan?: ScanRunner | undefined;
}

/** Answers a Coprocessor request. */
export async function scanCommand(
  services: Services,
  request: coprocessor.Request,
  context: RegionContext,
): Promise<Input<coprocessor.Response>> {
  const { transactions, runScan } = services;
  const [asked, ...others] = request.ranges;
  if (runScan === undefined || request.tp !== coprocessor.scanTaskType || asked === undefined || others.length > 0)
    return { other_error: "the store has no coprocessor for this request: read the rows, and compute in the client" };
  const range = encodedRange(asked.start, asked.end);
  const task = copyBytes(request.data);
  const admit = () => transactions.admitRangeRead(range, request.start_ts, request.context, context);
  const refusal = { other_error: "the range cannot be read at this timestamp yet, or any more" };
  const read = await admit();
  if (read === null) return refusal;
  const outcome = await runScan({ task, range, read });
  if ("declined" in outcome) return { other_error: outcome.declined };
  // The thread took its snapshot later: by then the region may have left, or versions may have been collected.
  if ((await admit()) === null) return refusal;
  const { output, done } = outcome;
  return {
    data: output,
    range: done === null ? null : { start: decodeKey(done.start) ?? asked.start, end: decodeKey(done.end) ?? asked.end },
  };
}
