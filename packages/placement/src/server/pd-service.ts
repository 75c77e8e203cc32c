/** The placement driver's gRPC services, assembled from the groups of methods in `grpc/`. */

import { dr, pdpb } from "@skein/kvproto";
import type { Metastore } from "@skein/metastore";
import { type Implementation, implement } from "@skein/rpc";
import { createGlobalConfig } from "./global-config.ts";
import { type CallsOptions, createCalls } from "./grpc/calls.ts";
import { clusterMethods } from "./grpc/cluster-methods.ts";
import { regionMethods } from "./grpc/region-methods.ts";
import { schedulingMethods } from "./grpc/scheduling-methods.ts";
import { storeMethods } from "./grpc/store-methods.ts";
import { timestampMethods } from "./grpc/timestamp-methods.ts";
import { health } from "./health.ts";
import type { Members } from "./members.ts";

export interface PdServiceOptions extends CallsOptions {
  readonly members: Members;
  readonly store: Metastore;
}

export function pdServices(options: PdServiceOptions): readonly (Implementation & Disposable)[] {
  const { pd, members, world } = options;
  const globalConfig = createGlobalConfig(options.store);
  const calls = createCalls(options);
  const placement = implement(pdpb.pd, {
    ...clusterMethods(pd, calls, members),
    ...storeMethods(pd, calls),
    ...regionMethods(pd, calls),
    ...schedulingMethods(pd, calls),
    ...timestampMethods(pd, calls, world),
    StoreGlobalConfig: (request) => globalConfig.store(request),
    LoadGlobalConfig: (request) => globalConfig.load(request),
    WatchGlobalConfig: (call) => globalConfig.watch(call),
  });
  const replication = implement(dr.replication, {
    Exchange: calls.unary(dr.replication.methods.Exchange, (report) => ({ header: calls.header, order: pd.exchangeReplication(report) })),
  });
  const alive = implement(health, {
    Check: () => ({ status: "SERVING" }),
    Watch: (call) => ({ message: () => void call.send({ status: "SERVING" }) }),
  });
  return [placement, replication, alive].map((implementation) => ({ ...implementation, [Symbol.dispose]: calls.close }));
}
