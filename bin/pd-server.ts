/** Launcher of pd-server. */
import { hostname } from "node:os";
import { dirname } from "node:path";
import { measureMemory } from "node:vm";
import { flagHelp, readPemFile, readTextFile } from "@skein/base";
import { pdComponents } from "../packages/placement/src/server/components.ts";
import { launchPd, pdFlags, readTls } from "../packages/placement/src/server/config/process-config.ts";
import { startPdServer } from "../packages/placement/src/server/pd-server.ts";
import { runPd } from "../packages/placement/src/server/process.ts";

/** An eager measurement starts an incremental collection, which does not block requests as `gc()` would. */
const collectGarbage = () => void measureMemory({ execution: "eager" });

await runPd({
  launch: launchPd(process.argv.slice(2), { hostname: hostname(), readFile: readTextFile, cwd: process.cwd() }),
  help: flagHelp("pd-server", "places regions on stores, issues timestamps, keeps the cluster's metadata", pdFlags, [
    "pd-server -name pd-1 -data-dir ./pd-1 -client-urls http://127.0.0.1:2379 -peer-urls http://127.0.0.1:2380",
    "pd-server -config pd.toml -initial-cluster pd-1=http://host1:2380,pd-2=http://host2:2380,pd-3=http://host3:2380",
    "pd-server -config pd.toml",
  ]),
  start: (world, config, log) => {
    const tls = readTls(config.tls, readPemFile);
    return startPdServer(world, {
      config,
      hostname: hostname(),
      deployPath: dirname(process.argv[1] ?? "."),
      components: pdComponents(collectGarbage),
      log,
      residentBytes: () => process.memoryUsage().rss,
      ...(tls === null ? {} : { tls }),
    });
  },
});
