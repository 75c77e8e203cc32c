/** The client ports of a member. */

import type { World } from "@skein/base";
import { withPage } from "@skein/dashboard/page";
import { dr, pdpb } from "@skein/kvproto";
import { createServer, implement, RpcError, type RpcServer, type ServerTls } from "@skein/rpc";
import { pdErrors } from "../errors.ts";
import type { PdConfig } from "./config/process-config.ts";
import { createHttpRouter } from "./http-router.ts";
import { type HttpRoute, json } from "./http-routes.ts";

type Served = Pick<Parameters<typeof createServer>[1], "services" | "http">;

const publicPaths = new Set([
  "/pd/ping",
  ...["ping", "health", "version", "status", "replication_mode/status"].map((name) => `/pd/api/v1/${name}`),
]);

export interface Listeners extends AsyncDisposable {
  readonly port: number;
}

export async function listen(world: World, config: PdConfig, tls: ServerTls | undefined, served: Served): Promise<Listeners> {
  await using stack = new AsyncDisposableStack();
  const servers: RpcServer[] = [];
  for (const url of config.clientUrls) {
    const { hostname, port } = new URL(url);
    const server = await createServer(world, {
      host: hostname.replace(/^\[|\]$/g, ""),
      port: Number(port),
      access: {
        tls,
        allowedCommonNames: config.tls?.certAllowedCn,
        isTrustedNetwork: config.isTrustedNetwork,
        addresses: [...config.clientUrls, ...config.advertiseClientUrls],
        isPublicPath: (path) => publicPaths.has(path),
      },
      ...served,
      limits: { connectionsMax: 10_000, headerBytesMax: 64 * 1024 },
    });
    servers.push(stack.adopt(server, () => server.close(500)));
  }
  const owned = stack.move();
  return { port: servers[0]?.port ?? 0, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

/** For a member that cannot read its metadata yet: serves `routes`, and asks all other callers to try again. */
export function withoutQuorum(world: World, name: string, routes: readonly HttpRoute[]): Served {
  const waiting = `${name} is waiting for a quorum of pd-servers`;
  const pd = () => {
    throw pdErrors.notLeader([]);
  };
  const router = createHttpRouter({ world, log: world.log, name, pd, isLeader: () => false, leaderUrl: async () => null });
  router.add(routes);
  for (const method of ["GET", "POST", "PUT", "PATCH", "DELETE"] as const)
    router.add([{ method, path: "/*", isEarly: true, isLocal: true, handle: () => json(waiting, 503) }]);
  // Clients treat `unimplemented` as final.
  const unavailable = () => {
    throw new RpcError("unavailable", waiting);
  };
  const refuseAll = (methods: object) => Object.fromEntries(Object.keys(methods).map((method) => [method, unavailable]));
  const services = [implement(pdpb.pd, refuseAll(pdpb.pd.methods)), implement(dr.replication, refuseAll(dr.replication.methods))];
  return { services, http: withPage("regions", router.listener) };
}
