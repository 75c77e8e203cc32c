/** Regions: heartbeats from their leaders, and lookups by clients. */

import { pdpb } from "@skein/kvproto";
import type { Input, StreamCall, StreamListener } from "@skein/rpc";
import type { RegionView } from "../../core/model.ts";
import { heartbeatOf, regionAnswer } from "../convert.ts";
import type { Pd } from "../pd.ts";
import { HeaderRefusal } from "../services.ts";
import { type Calls, notLeader, type PdHandlers } from "./calls.ts";

const m = pdpb.pd.methods;
const scanLimitMax = 100_000;

export function regionMethods(pd: Pd, { header, unary, stream, checkCluster, refused }: Calls): PdHandlers {
  const answered = (region: RegionView) => regionAnswer(region, pd.operators.firstPeerOf(region));
  const regionOrNone = (region: RegionView | null): Input<pdpb.GetRegionResponse> =>
    region === null ? { header } : { header, ...answered(region) };
  const regionsIn = (ranges: readonly { readonly start_key: Uint8Array; readonly end_key: Uint8Array }[], limit: number) => {
    const most = limit <= 0 ? scanLimitMax : Math.min(limit, scanLimitMax);
    const found: RegionView[] = [];
    for (const { start_key, end_key } of ranges) {
      for (const region of pd.cluster.scanRegions(start_key, end_key, most - found.length))
        if (found.at(-1)?.meta.id !== region.meta.id) found.push(region);
      if (found.length >= most) break;
    }
    return found;
  };

  function regionHeartbeats(call: StreamCall<pdpb.RegionHeartbeatResponse>): StreamListener<pdpb.RegionHeartbeatRequest> {
    let boundStore = 0;
    const send = (answer: Input<pdpb.RegionHeartbeatResponse>) => void call.send(answer);
    return {
      message: (request) => {
        if (!pd.isLikelyLeader) throw notLeader();
        checkCluster(request);
        const storeId = request.leader?.store_id ?? 0;
        try {
          if (!pd.isServing) throw new HeaderRefusal("NOT_BOOTSTRAPPED", "cluster is not bootstrapped");
          const region = heartbeatOf(request);
          if (boundStore !== storeId && pd.cluster.storeMeta(storeId) !== null) {
            pd.operators.unbindStream(boundStore, send);
            boundStore = storeId;
            pd.operators.bindStream(storeId, send);
          }
          const action = pd.regionHeartbeat(region);
          if (action !== null) send(pd.operators.actionFor(region, action));
        } catch (error) {
          pd.refusedHeartbeatCount++;
          send({
            ...refused(error),
            region_id: request.region?.id ?? 0,
            region_epoch: request.region?.region_epoch ?? null,
            target_peer: request.leader,
          });
        }
      },
      gone: () => pd.operators.unbindStream(boundStore, send),
    };
  }

  return {
    RegionHeartbeat: stream(m.RegionHeartbeat, regionHeartbeats),
    GetRegion: unary(m.GetRegion, ({ region_key }) => regionOrNone(pd.cluster.lastRegionByKey(region_key))),
    GetPrevRegion: unary(m.GetPrevRegion, ({ region_key }) => {
      const region = pd.cluster.regionByKey(region_key);
      return regionOrNone(region === null ? null : pd.cluster.neighbours(region.meta.id).previous);
    }),
    GetRegionByID: unary(m.GetRegionByID, ({ region_id }) => regionOrNone(pd.cluster.region(region_id))),
    ScanRegions: unary(m.ScanRegions, ({ start_key, end_key, limit }) => {
      const regions = regionsIn([{ start_key, end_key }], limit).map(answered);
      return {
        header,
        region_metas: regions.map(({ region }) => region),
        leaders: regions.map(({ leader }) => leader ?? {}),
        regions,
      };
    }),
    BatchScanRegions: unary(m.BatchScanRegions, ({ ranges, limit, contain_all_key_range: isWhole }) => {
      const regions = regionsIn(ranges, limit);
      if (isWhole && regions.length < (limit <= 0 ? scanLimitMax : limit) && !coverAll(ranges, regions))
        throw new HeaderRefusal("REGIONS_NOT_CONTAIN_ALL_KEY_RANGE", "the regions do not contain all the given key ranges");
      return { header, regions: regions.map(answered) };
    }),
    // This stream has no answers. An unusable report is ignored: the next one comes soon.
    ReportBuckets: () => ({
      message: ({ header: asked, buckets }) => {
        if (buckets === null || !pd.isServing || asked?.cluster_id !== pd.clusterId) return;
        for (const component of pd.components) component.onBuckets?.(buckets);
      },
    }),
  };
}

function coverAll(
  ranges: readonly { readonly start_key: Uint8Array; readonly end_key: Uint8Array }[],
  regions: readonly RegionView[],
): boolean {
  for (const range of ranges) {
    let at: Uint8Array | null = range.start_key;
    for (const { meta } of regions) {
      if (at === null) break;
      if (Buffer.compare(meta.startKey, at) <= 0 && (meta.endKey.length === 0 || Buffer.compare(at, meta.endKey) < 0))
        at = meta.endKey.length === 0 ? null : meta.endKey;
    }
    if (at === null) continue;
    if (range.end_key.length === 0 || Buffer.compare(at, range.end_key) < 0) return false;
  }
  return true;
}
