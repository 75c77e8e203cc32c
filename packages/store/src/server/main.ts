/** The entry point of tikv-server. */
import { readPemFile, readTextFile, runServerProcess } from "@skein/base";
import { launch, readTls } from "./config.ts";
import { startTikvServer } from "./tikv-server.ts";
import { versionText } from "./version.ts";

/** Leaders are handed over for five seconds at the most, calls that run are given half a second. */
const stopMsMax = 10_000;

/** The exit code: 0 after a signal, 1 when it cannot start or cannot continue. */
export function runTikvServer(argv: readonly string[], scanThreadEntry?: URL): Promise<never> {
  const what = launch(argv, {
    get versionText() {
      return versionText(process.version);
    },
    readFile: readTextFile,
  });
  return runServerProcess({
    launch:
      what.kind === "run"
        ? what
        : { kind: "text", text: what.text, ...(what.kind === "print" ? { to: "stdout", code: 0 } : { to: "stderr", code: 1 }) },
    log: (config) => config.log,
    start: (world, config) => {
      world.log.info("tikv-server starts", { "data-dir": config.dataDir, addr: config.addr, pd: config.pdEndpoints.join(",") });
      return startTikvServer(world, config, {
        tls: readTls(config.tls, readPemFile),
        scanThreadEntry,
        facts: {
          memory: () => process.memoryUsage(),
          cpuSeconds: () => {
            const { user, system } = process.cpuUsage();
            return (user + system) / 1_000_000;
          },
        },
      });
    },
    startFailedCode: 1,
    stopMsMax,
  });
}
