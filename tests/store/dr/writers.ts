/** Chains of writes to a real cluster. */
import { isCodedError } from "@skein/base";
import type { KvClient } from "@skein/kvclient";
import { expect } from "vitest";
import { Chains } from "./chains.ts";

const patience = { timeout: 120_000, interval: 200 };

export function startWriters(client: KvClient) {
  const raw = client.raw({ patienceMs: 3000 });
  const chains = new Chains(4, async (key) => {
    try {
      await raw.put(Buffer.from(key), Buffer.from(key));
      return true;
    } catch (error) {
      if (isCodedError(error)) return false;
      throw error;
    }
  });
  return {
    chains,
    writesContinue: async () => {
      const before = chains.acknowledged;
      await expect.poll(() => chains.acknowledged, patience).toBeGreaterThan(before + 100);
    },
    /** Stops the writers and reads everything. */
    content: async () => {
      await chains.stop();
      const pairs = await client.raw().scan({ start: Buffer.from("k"), end: Buffer.from("l"), limit: 10_000_000 });
      const keys = new Set(pairs.map(({ key }) => Buffer.from(key).toString()));
      return (key: string) => keys.has(key);
    },
  };
}
