/** Launcher of tikv-server. Its scan thread starts here too, because a bundle has no other entry point. */
import { isMainThread } from "node:worker_threads";

if (isMainThread) {
  const { runTikvServer } = await import("../packages/store/src/server/main.ts");
  await runTikvServer(process.argv.slice(2), new URL(import.meta.url));
} else {
  const { serveScanJobs } = await import("../packages/store/src/pushdown/serve-scan-jobs.ts");
  await serveScanJobs();
}
