import { describe } from "vitest";
import { testCluster } from "./cluster-contract.ts";
import { testRangeLocks } from "./range-lock-contract.ts";
import type { EnginePair } from "./sample-table.ts";
import { testScans } from "./scan-contract.ts";
import { testTransactions } from "./transaction-contract.ts";

/** What every engine promises the SQL layer. */
export function describeEngineContract(engines: EnginePair, split?: (keys: readonly string[]) => Promise<void>): void {
  describe("transactions", () => testTransactions(engines));
  describe("range locks", () => testRangeLocks(engines, split));
  describe("scans", () => testScans(engines, split));
  describe("cluster", () => testCluster(engines));
}
