import type { MemberHttp } from "../../members/member-http.ts";
import { pdApi, storeAt } from "../../members/pd-api.ts";
import { apiAddressesOf } from "../../members/readiness.ts";
import type { Cluster } from "../../run/cluster-store.ts";
import type { Output } from "../../run/output.ts";
import { formatTable } from "../../run/table.ts";
import { instancesOf } from "../../topology/instances.ts";
import type { Instance } from "../../topology/types.ts";
import { formatSummary, summaryOf } from "./layout.ts";

const header = ["Machine", "Port", "Store", "Status", "Leaders", "Regions", "Capacity", "Available", "Labels"];

/** `display --labels`: the stores as the placement driver sees them. */
export async function displayLabels(output: Output, http: MemberHttp, cluster: Cluster, selected: readonly Instance[]): Promise<void> {
  const pd = pdApi(http, apiAddressesOf(instancesOf(cluster.meta.topology), "pd"));
  const [stores, { locationLabels }] = await Promise.all([pd.stores(), pd.replication()]);
  const labels = selected.flatMap((instance) => {
    const store = storeAt(stores, instance);
    if (store === undefined) return [];
    return {
      machine: instance.host,
      port: String(instance.port),
      store: store.id,
      status: store.state,
      leaders: store.leaderCount,
      regions: store.regionCount,
      capacity: store.capacity,
      available: store.available,
      labels: `{${store.labels.map(({ key, value }) => `${key}: ${value}`).join(",")}}`,
    };
  });
  const summary = summaryOf(cluster, []);
  if (output.isJson) return output.json({ cluster_meta: summary, location_label: locationLabels, labels });
  output.print(formatSummary(output, summary, { "Component name": "TiKV", "Location labels": locationLabels }));
  output.print(
    formatTable(
      header,
      labels.map((row) => Object.values(row).map(String)),
    ),
  );
}
