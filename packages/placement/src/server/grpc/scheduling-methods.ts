/** Splitting and scattering regions, and the operators that do it. */

import { pdpb } from "@skein/kvproto";
import { RpcError } from "@skein/rpc";
import { detailOf, pdErrors } from "../../errors.ts";
import type { Pd } from "../pd.ts";
import { HeaderRefusal } from "../services.ts";
import type { Calls, PdHandlers } from "./calls.ts";

const m = pdpb.pd.methods;

export function schedulingMethods(pd: Pd, { header, unary }: Calls): PdHandlers {
  const splitIds = async (region: pdpb.AskBatchSplitRequest["region"], count: number) => {
    const { schedule } = pd.config.current;
    if (schedule.haltScheduling) throw pdErrors.schedulingHalted([]);
    if (!schedule.enableTikvSplitRegion) throw new HeaderRefusal("UNKNOWN", "tikv split region disabled");
    if (region === null) throw new HeaderRefusal("UNKNOWN", "missing region for split");
    for (const component of pd.components) {
      const why = component.refuseSplit?.(region) ?? null;
      if (why !== null) throw new HeaderRefusal("UNKNOWN", why);
    }
    if (count < 1 || count > 10_000) throw new HeaderRefusal("UNKNOWN", `invalid split count ${count}`);
    const known = pd.cluster.lastRegionByKey(region.start_key);
    if (known === null) throw new HeaderRefusal("UNKNOWN", `region ${region.id} is not known`);
    const epoch = region.region_epoch;
    if (epoch === null || epoch.version < known.meta.epoch.version || epoch.conf_ver < known.meta.epoch.confVer)
      throw new HeaderRefusal(
        "UNKNOWN",
        `invalid region epoch, request: ${epoch?.conf_ver ?? 0}/${epoch?.version ?? 0}, current: ${known.meta.epoch.confVer}/${known.meta.epoch.version}`,
      );
    const each = 1 + region.peers.length;
    let next = (await pd.ids.allocMany(count * each)) - count * each + 1;
    const ids = Array.from({ length: count }, () => ({ new_region_id: next++, new_peer_ids: region.peers.map(() => next++) }));
    for (const component of pd.components)
      component.onSplitAsked?.({ regionId: region.id, newRegionIds: ids.map((id) => id.new_region_id) });
    return ids;
  };

  return {
    AskSplit: unary(m.AskSplit, async ({ region }) => {
      const [id] = await splitIds(region, 1);
      return { header, new_region_id: id?.new_region_id ?? 0, new_peer_ids: id?.new_peer_ids ?? [] };
    }),
    AskBatchSplit: unary(m.AskBatchSplit, async ({ region, split_count }) => ({ header, ids: await splitIds(region, split_count) })),
    // The new regions' leaders send heartbeats at once, which carry the same facts.
    ReportSplit: unary(m.ReportSplit, () => ({ header })),
    ReportBatchSplit: unary(m.ReportBatchSplit, () => ({ header })),
    ScatterRegion: unary(m.ScatterRegion, async (request) => {
      const scatter = pd.components.find((component) => component.scatter !== undefined);
      if (scatter?.scatter === undefined) throw pdErrors.notServed(["scattering of regions"]);
      try {
        const { finishedPercentage, failedRegionIds } = await scatter.scatter(request);
        return { header, finished_percentage: finishedPercentage, failed_regions_id: failedRegionIds };
      } catch (error) {
        // A status with these words, which clients pass on.
        throw error instanceof RpcError || error instanceof HeaderRefusal ? error : new RpcError("unknown", detailOf(error), error);
      }
    }),
    GetOperator: unary(m.GetOperator, ({ region_id }) => {
      for (const component of pd.components) {
        const operator = component.operatorOf?.(region_id) ?? null;
        if (operator !== null)
          return {
            header,
            region_id,
            desc: new TextEncoder().encode(operator.description),
            kind: new TextEncoder().encode(operator.kind),
            status: operator.status,
          };
      }
      throw new HeaderRefusal("REGION_NOT_FOUND", "Not Found");
    }),
    SplitRegions: unary(m.SplitRegions, async ({ split_keys, retry_limit }) => {
      const splitter = pd.components.find((component) => component.splitRegions !== undefined);
      if (splitter?.splitRegions === undefined) throw pdErrors.notServed(["splitting of regions"]);
      const { finishedPercentage, regionIds } = await splitter.splitRegions(split_keys, retry_limit);
      return { header, finished_percentage: finishedPercentage, regions_id: regionIds };
    }),
    SplitAndScatterRegions: unary(m.SplitAndScatterRegions, async ({ split_keys, group, retry_limit }) => {
      const splitter = pd.components.find((component) => component.splitRegions !== undefined);
      const scatter = pd.components.find((component) => component.scatter !== undefined);
      if (splitter?.splitRegions === undefined || scatter?.scatter === undefined) throw pdErrors.notServed(["splitting of regions"]);
      const split = await splitter.splitRegions(split_keys, retry_limit);
      // The regions on both sides of each new boundary.
      const known = split_keys.map((key) => pd.cluster.regionByKey(key)).filter((region) => region !== null);
      const ids = new Set(known.map(({ meta }) => meta.id));
      for (const { meta } of known) {
        const { previous } = pd.cluster.neighbours(meta.id);
        if (previous !== null) ids.add(previous.meta.id);
      }
      const request = pdpb.ScatterRegionRequest.decode(pdpb.ScatterRegionRequest.encode({ regions_id: [...ids], group, retry_limit }));
      const scattered = ids.size === 0 ? { finishedPercentage: 100 } : await scatter.scatter(request);
      return {
        header,
        split_finished_percentage: split.finishedPercentage,
        scatter_finished_percentage: scattered.finishedPercentage,
        regions_id: split.regionIds,
      };
    }),
  };
}
