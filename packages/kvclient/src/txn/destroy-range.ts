import { compareBytes } from "@skein/base";
import { earlierEnd } from "../core/keys.ts";
import { kvErrors } from "../errors.ts";
import type { ScanRange } from "../raw/raw-client.ts";
import { moved } from "../regions/region-requests.ts";
import { RetryBudget } from "../retry-budget.ts";
import type { CommitTools } from "./committer.ts";

const regionTimeoutMs = 300_000;

/** Goes region by region, so that a region that moves meanwhile is not missed. */
export async function destroyRange({ world, requests, closing }: CommitTools, { start, end }: ScanRange): Promise<void> {
  const budget = new RetryBudget(world, "the removal of a range", regionTimeoutMs, closing);
  for (let from = start; compareBytes(from, end) < 0;) {
    const region = await requests.regions.locate(from, budget);
    const request = { start_key: from, end_key: earlierEnd(end, region.endKey) };
    const answer = await requests.command(region, "DeleteRange", request, budget, { timeoutMs: regionTimeoutMs });
    if (answer === moved) continue;
    if (answer.error !== "") throw kvErrors.refused(["the removal of a range", answer.error]);
    from = request.end_key;
  }
}
