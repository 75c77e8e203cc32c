import { on } from "node:events";
import { parentPort, workerData } from "node:worker_threads";
import { assert } from "@skein/base";
import { openSharedEngine } from "../engine/classic-engine.ts";
import { runScanJob } from "./run-scan-job.ts";
import type { FromThread, ToThread } from "./scan-job.ts";

/** The body of the scan thread: runs jobs one after the other until it is told to close. */
export async function serveScanJobs(): Promise<void> {
  assert(parentPort !== null, "scan jobs run in a worker thread");
  await using engine = await openSharedEngine(workerData as string);
  for await (const [message] of on(parentPort, "message") as AsyncIterable<[ToThread]>) {
    if (message === "close") return;
    using snapshot = engine.snapshot();
    const outcome = await runScanJob(snapshot, message.job);
    const moved = "loaded" in outcome ? outcome.loaded.map(({ bytes }) => bytes.buffer) : [];
    parentPort.postMessage({ id: message.id, outcome } satisfies FromThread, moved);
  }
}
