/** The region store's own tables in information_schema. */
import { hexOfKey, keyText } from "@skein/base";
import { bigintType, encodeUtf8, stringType, tableIdOfKey, type Value } from "@skein/expression";
import type { PdClient, RegionInfo } from "@skein/kvproto/client";
import { decodeKey } from "@skein/kvproto/keys";
import type { EngineRows } from "../engine.ts";
import { throwAsSqlError } from "./client-errors.ts";

const regionsPerRequest = 1024;

const integer = (name: string) => ({ name, type: bigintType });
const text = (name: string) => ({ name, type: stringType() });

export function statusTables(pd: PdClient): ReadonlyMap<string, EngineRows> {
  const stores: EngineRows = {
    columns: [integer("STORE_ID"), text("ADDRESS"), text("LABEL"), text("VERSION")],
    rows: async () =>
      (await pd.getStores().catch(throwAsSqlError)).map(({ id, address, labels, version }) => [
        id,
        address,
        encodeUtf8(JSON.stringify(labels)),
        version,
      ]),
  };
  const regions: EngineRows = {
    columns: [integer("REGION_ID"), text("START_KEY"), text("END_KEY"), integer("TABLE_ID"), integer("LEADER_STORE_ID"), text("STORE_IDS")],
    rows: async () => (await allRegions(pd).catch(throwAsSqlError)).map(regionRow),
  };
  return new Map([
    ["TIKV_STORE_STATUS", stores],
    ["TIKV_REGION_STATUS", regions],
  ]);
}

async function allRegions(pd: PdClient): Promise<RegionInfo[]> {
  const unbounded: Uint8Array = new Uint8Array(0);
  const regions: RegionInfo[] = [];
  let start = unbounded;
  do {
    const page = await pd.scanRegions(start, unbounded, regionsPerRequest);
    regions.push(...page);
    start = page.at(-1)?.meta.endKey ?? unbounded;
  } while (start.length > 0);
  return regions;
}

function regionRow({ meta: { id, startKey, endKey, peers }, leader }: RegionInfo): Value[] {
  const tableId = tableIdOfKey(keyText(decodeKey(startKey) ?? startKey));
  return [id, hexOfKey(startKey), hexOfKey(endKey), tableId, leader?.storeId ?? null, peers.map(({ storeId }) => storeId).join(",")];
}
