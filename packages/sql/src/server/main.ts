/** The process of tidb-server. */
import { hostname, tmpdir } from "node:os";
import {
  createLogger,
  createTlsUpgrade,
  type Logger,
  logFile,
  readPemFile,
  readTextFile,
  readTlsFiles,
  runServerProcess,
  type TlsUpgrade,
  type World,
} from "@skein/base";
import type { Config } from "./config.ts";
import { sqlServerErrors } from "./errors.ts";
import { launch } from "./launch.ts";
import { type Environment, shutdownGraceMs, startTidbServer } from "./tidb-server.ts";

/** The exit code is 0 after a signal, 1 if it cannot start, and 2 for a wrong command line. */
export function runTidbServer(argv: readonly string[]): Promise<never> {
  return runServerProcess({
    launch: launch(argv, readTextFile),
    log: (config) => config.log,
    start: (world, config) => {
      world.log.info("starting tidb-server", { store: config.store, pd: config.endpoints.join(",") });
      for (const setting of config.ignored) world.log.warn("this setting has no effect", { setting });
      if (config.isRescueMode) world.log.warn("security.skip-grant-table is on: root can log in from this machine without a password");
      return startTidbServer(world, config, environmentOf(world, config));
    },
    startFailedCode: 1,
    stopMsMax: shutdownGraceMs + 5000,
  });
}

function environmentOf(world: World, config: Config): Environment {
  return {
    hostname: hostname(),
    temporaryFolder: config.temporaryFolder || tmpdir(),
    slowLog: slowLogOf(world, config),
    clientTls: clientTlsOf(config),
    clusterTls: config.clusterTls === null ? undefined : readTlsFiles(config.clusterTls, readPemFile),
    startedAtMs: world.clock.nowMs(),
    residentBytes: () => process.memoryUsage.rss(),
    cpuSeconds: () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1_000_000;
    },
  };
}

function slowLogOf(world: World, { slowLogFile, log }: Config): Logger {
  if (slowLogFile === "") return world.log;
  return createLogger({
    level: "warn",
    format: log.format,
    sink: logFile(slowLogFile, log),
    nowMs: () => world.clock.nowMs(),
    offsetMinutes: (nowMs) => -new Date(nowMs).getTimezoneOffset(),
  });
}

function clientTlsOf({ clientTls }: Config): TlsUpgrade | null {
  if (clientTls === null) return null;
  try {
    const { cert, key, ca } = clientTls;
    return createTlsUpgrade({ ...clientTls, cert: readPemFile(cert), key: readPemFile(key), ca: ca && readPemFile(ca) });
  } catch (error) {
    throw sqlServerErrors.badCertificate([clientTls.cert, clientTls.key], error);
  }
}
