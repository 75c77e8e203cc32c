/** The format of the records that the members of a cluster share. Versions before the mark ignore its key. */
import { checkFormat, storedFormats, type World } from "@skein/base";
import { metastoreErrors } from "./errors.ts";
import { type KeyValue, type Metastore, textOf } from "./metastore.ts";

const key = "/skein/format";
/** A second apart. */
const triesMax = 60;

const isCurrent = (mark: KeyValue | null, place: string) => checkFormat("cluster metadata", place, mark && textOf(mark));

/** Throws `newerFormat`. `place` names the cluster in that error. */
export async function checkRecordFormat(store: Metastore, place: string): Promise<void> {
  isCurrent(await store.get(key), place);
}

/** Checks the records and marks them with the current format. */
export async function markRecordFormat(world: World, store: Metastore, place: string, signal?: AbortSignal): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      const mark = await store.get(key);
      if (isCurrent(mark, place)) return;
      // A newer member may be starting at the same time.
      const { succeeded } = await store.txn({
        compare: [{ key, target: "modRevision", is: "=", value: mark?.modRevision ?? 0 }],
        success: [{ op: "put", key, value: String(storedFormats["cluster metadata"]) }],
      });
      if (succeeded) return;
    } catch (error) {
      if (tries >= triesMax || !(metastoreErrors.unavailable.is(error) || metastoreErrors.outcomeUnknown.is(error))) throw error;
      await world.clock.sleep(1000, signal);
    }
  }
}
