/** Fixtures for testing code that depends on a store. */

export { LeaderDetector } from "../txn/deadlock.ts";
export { createMemoryRegions, type MemoryRegions, type MemoryRegionsOptions, type MemoryStore } from "./memory-region-kv.ts";
export { createLocalTikv, type LocalTikv, type MemoryTikv, type MemoryTikvOptions, startMemoryTikv } from "./memory-store.ts";
