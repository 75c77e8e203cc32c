/** Puts a SQL server together: the engine, what its sessions share, and its two ports. */

import { causeText, type Logger, type RunningServer, type TlsFiles, type TlsUpgrade, type World } from "@skein/base";
import { createServer, outgoingTls, type ServerTls } from "@skein/rpc";
import type { Engine } from "../engine/engine.ts";
import { engineErrors } from "../engine/errors.ts";
import { createMemoryEngine } from "../engine/memory/memory-engine.ts";
import { openRegionEngine } from "../engine/regions/region-engine.ts";
import { listenForClients } from "../protocol/listener.ts";
import { openSqlService } from "../session/sql-service.ts";
import { serverVersion } from "../session/variables/definitions.ts";
import type { Config } from "./config.ts";
import { sqlServerErrors } from "./errors.ts";
import { currentMetrics, type ProcessFacts, statementDurations } from "./metrics.ts";
import { makeSpillFolder } from "./spill-folder.ts";
import { type StatusSource, statusRoutes } from "./status-routes.ts";

export interface Environment extends ProcessFacts {
  readonly hostname: string;
  readonly temporaryFolder: string;
  readonly slowLog: Logger;
  readonly clientTls: TlsUpgrade | null;
  readonly clusterTls: ServerTls | undefined;
}

const clusterWaitMsMax = 300_000;
const clusterRetryMs = 500;
export const shutdownGraceMs = 10_000;

export async function startTidbServer(world: World, config: Config, environment: Environment): Promise<RunningServer> {
  const { hostname, slowLog, clientTls, clusterTls, startedAtMs } = environment;
  const host = config.advertiseHost || (["", "0.0.0.0", "::"].includes(config.host) ? hostname : config.host);
  await using starting = new AsyncDisposableStack();

  const durations = statementDurations();
  const status: StatusSource = { service: null, metrics: (service) => [durations.registry, currentMetrics(service, environment)] };
  const access = { tls: clusterTls, allowedCommonNames: config.allowedCommonNames, addresses: [host] };
  const { port: statusPort } = starting.use(
    await createServer(world, { host: config.statusHost, port: config.statusPort, http: statusRoutes(status), access }),
  );
  const spillFolder = await makeSpillFolder(world, environment.temporaryFolder, `tidb-server-${host}-${statusPort}`);
  starting.defer(() => world.disk.remove(spillFolder, { recursive: true }));

  const engine = starting.use(await waitForCluster(world, config, () => openEngine(world, config, outgoingTls(clusterTls))));
  const options = { ...config, world, engine, spillFolder, slowLog, onStatement: durations.observe, address: `${host}:${config.port}` };
  const service = starting.use(await waitForCluster(world, config, () => openSqlService(options)));
  service.globals.describe({ hostname, tidb_slow_log_threshold: String(config.slowMs) });

  const listener = starting.use(
    await listenForClients(service, { host: config.host, port: config.port, tls: clientTls }).catch((error: unknown) => {
      throw sqlServerErrors.cannotListen([`${config.host}:${config.port}`], error);
    }),
  );
  const socket = config.socket.replace("{Port}", String(listener.port));
  if (socket !== "")
    await listener.addSocket(socket).catch((error: unknown) => {
      throw sqlServerErrors.cannotListen([socket], error);
    });
  await engine.cluster.register({ host, port: listener.port, statusPort, version: serverVersion, startedAtMs });
  status.service = service;
  world.log.info("ready for MySQL clients", { host: config.host, port: listener.port, "status-port": statusPort });

  const running = starting.move();
  return {
    // No failure is fatal: without its cluster the server answers with errors until the cluster is back.
    ended: new Promise(() => {}),
    close: async () => {
      status.service = null;
      await listener.drain(shutdownGraceMs);
      await running.disposeAsync();
    },
  };
}

async function openEngine(world: World, config: Config, tls: TlsFiles | undefined): Promise<Engine> {
  if (config.store === "tikv") return openRegionEngine(world, { ...config, tls });
  world.log.warn("the data is kept in memory and is lost when the server stops");
  return createMemoryEngine(world);
}

/** After a power cut, the servers of a cluster come up in any order. */
async function waitForCluster<T>({ clock, log }: World, { endpoints }: Config, open: () => Promise<T>): Promise<T> {
  const deadlineMs = clock.monotonicMs() + clusterWaitMsMax;
  for (;;) {
    try {
      return await open();
    } catch (error) {
      const transient = [engineErrors.placementUnavailable, engineErrors.regionUnavailable, engineErrors.resultUndetermined];
      if (!transient.some((definition) => definition.is(error))) throw error;
      if (clock.monotonicMs() > deadlineMs) throw sqlServerErrors.clusterUnavailable([endpoints.join(",")], error);
      log.warn("waiting for the cluster", { error: causeText(error) });
      await clock.sleep(clusterRetryMs);
    }
  }
}
