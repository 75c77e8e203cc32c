/** Timestamps, and the safe points of garbage collection. */
import type { World } from "@skein/base";
import { pdpb } from "@skein/kvproto";
import { RpcError } from "@skein/rpc";
import { pdErrors } from "../../errors.ts";
import { forever, gcWorker } from "../gc-states.ts";
import type { Pd } from "../pd.ts";
import { startTsoStream } from "../tso-stream.ts";
import type { Calls, PdHandlers } from "./calls.ts";

const m = pdpb.pd.methods;

export function timestampMethods(pd: Pd, { header, unary, stream }: Calls, world: World): PdHandlers {
  return {
    Tso: stream(m.Tso, (call) => startTsoStream(pd, call)),
    GetMinTS: unary(
      m.GetMinTS,
      () => {
        const time = pd.tso.take(1);
        if (time === null) throw pdErrors.tsoTimeout([]);
        return { header, timestamp: time };
      },
      true,
    ),
    GetGCSafePoint: unary(m.GetGCSafePoint, async () => ({ header, safe_point: await pd.gc.safePoint() })),
    UpdateGCSafePoint: unary(m.UpdateGCSafePoint, async ({ safe_point }) => ({ header, new_safe_point: await pd.gc.advance(safe_point) })),
    UpdateServiceGCSafePoint: unary(m.UpdateServiceGCSafePoint, async ({ service_id, TTL, safe_point }) => {
      if (service_id.length === 0 && TTL > 0)
        throw new RpcError("unknown", "the service id of a safe point must not be empty: nothing would hold the collection back");
      const id = new TextDecoder().decode(service_id);
      if (id === gcWorker && TTL <= 0) throw new RpcError("unknown", `cannot remove service safe point of ${gcWorker}`);
      const least = await pd.gc.update(id, TTL, safe_point);
      const nowS = Math.floor(world.clock.nowMs() / 1000);
      return {
        header,
        service_id: new TextEncoder().encode(least.serviceId),
        TTL: least.expiredAtS === forever ? forever : least.expiredAtS - nowS,
        min_safe_point: least.safePoint,
      };
    }),
    ReportMinResolvedTS: unary(m.ReportMinResolvedTS, ({ store_id, min_resolved_ts }) => {
      pd.watermarks.reportMinResolved(store_id, min_resolved_ts);
      return { header };
    }),
    SetExternalTimestamp: unary(m.SetExternalTimestamp, async ({ timestamp }) => {
      await pd.watermarks.setExternalTimestamp(timestamp);
      return { header };
    }),
    GetExternalTimestamp: unary(m.GetExternalTimestamp, async () => ({ header, timestamp: await pd.watermarks.externalTimestamp() })),
  };
}
