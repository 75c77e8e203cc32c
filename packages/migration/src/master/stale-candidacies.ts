import { type Metastore, textOf } from "@skein/metastore";
import { type LeaderValue, prefixes } from "../wire/keys.ts";

/**
 * A master that stops after the others has no majority with which to withdraw from the election. After a restart its old key
 * would be first in line, and nobody could lead until that lease expired.
 */
export async function withdrawStaleCandidacies(store: Metastore, own: LeaderValue): Promise<void> {
  for (const item of (await store.range({ prefix: prefixes.leader })).items) {
    const { id, addr } = JSON.parse(textOf(item)) as LeaderValue;
    if (id === own.id && addr === own.addr) await store.delete({ key: item.key });
  }
}
