/** Launcher of dm-worker. */
import { hostname } from "node:os";
import { flagHelp, readPemFile, readTextFile } from "@skein/base";
import { launchWorker, readTls, sampleWorkerToml, workerFlags } from "../packages/migration/src/config/process-config.ts";
import { splitAddress } from "../packages/migration/src/master/probe.ts";
import { runProcess } from "../packages/migration/src/process.ts";
import { versionText } from "../packages/migration/src/version.ts";
import { startWorker } from "../packages/migration/src/worker/dm-worker.ts";
import { firstStep, openUnit } from "../packages/migration/src/worker/open-unit.ts";
import { workerReaders } from "../packages/migration/src/worker/readers.ts";

await runProcess({
  launch: launchWorker(process.argv.slice(2), { hostname: hostname(), readFile: readTextFile }),
  sample: sampleWorkerToml,
  help: flagHelp("dm-worker", "copies and replicates for the sources it is bound to", workerFlags, [
    "dm-worker -name w1 -worker-addr 127.0.0.1:8262 -join 127.0.0.1:8261",
    "dm-worker -config dm-worker.toml",
  ]),
  // Subtasks flush their changes and checkpoints. This limits the wait for an unreachable target.
  stopMsMax: 15_000,
  start: (world, config) => {
    const tls = readTls(config.tls, readPemFile);
    const { host, port } = splitAddress(config.workerAddr);
    return startWorker(
      world,
      {
        name: config.name,
        host: host === "" ? "0.0.0.0" : host,
        port,
        advertiseAddr: config.advertiseAddr,
        join: config.join,
        keepaliveTtlSeconds: config.keepaliveTtlSeconds,
        relayDir: config.relayDir,
        isTrustedNetwork: config.isTrustedNetwork,
        configToml: config.toml,
        get versionText() {
          return versionText();
        },
        ...(tls === null ? {} : { tls, certAllowedCn: config.tls?.certAllowedCn ?? [] }),
      },
      { ...workerReaders, openUnit, firstStep },
    );
  },
});
