import type { Part } from "../part.ts";
import { api, type DrStatus, type Store } from "./api.ts";
import { loadHealth } from "./health.ts";
import { loadRecovery } from "./recovery.ts";
import { loadReplication } from "./replication.ts";
import { loadStoreMap } from "./store-map.ts";

export const regions: Part = {
  title: "Region store",
  server: "pd-server",
  exampleAddress: "http://host:2379",
  advice:
    "Run pd-ctl health. A new cluster needs a tikv-server first. If a data centre is gone, pd-ctl dr promote CENTRE --dry-run shows what has survived.",
  views: ["Cluster", "Replication", "Recovery"],
  async load() {
    const [listed, dr] = await Promise.all([api<{ stores: Store[] }>("GET", "/stores"), api<DrStatus>("GET", "/dr/status")]);
    const stores = listed.stores.toSorted((a, b) => a.store.id - b.store.id);
    const [health, map, replication, recovery] = await Promise.all([
      loadHealth(),
      loadStoreMap(stores, dr),
      loadReplication(dr),
      loadRecovery(stores),
    ]);
    return { Cluster: [health, map], Replication: replication, Recovery: recovery };
  },
};
