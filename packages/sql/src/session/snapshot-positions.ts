import type { Catalog } from "../catalog/catalog.ts";
import type { Storage } from "../engine/storage.ts";
import { sessionErrors } from "./errors.ts";

export interface SnapshotPosition {
  readonly dataVersion: bigint;
  readonly schemaVersion: number;
}

const rememberedMax = 10_000;

/** Lets the connections of a parallel dump read the same data: SHOW MASTER STATUS issues a position, and tidb_snapshot selects it. */
export class SnapshotPositions {
  readonly #issued = new Map<string, SnapshotPosition>();

  async issue(storage: Storage, catalog: Catalog): Promise<string> {
    const schemaVersion = catalog.schema.version;
    const dataVersion = await storage.currentVersion();
    this.#issued.set(String(dataVersion), { dataVersion, schemaVersion });
    if (this.#issued.size > rememberedMax) this.#issued.delete(this.#issued.keys().next().value as string);
    return String(dataVersion);
  }

  /** Null for the empty string, which stands for the present. */
  find(text: string): SnapshotPosition | null {
    if (text === "") return null;
    const position = this.#issued.get(text);
    if (position === undefined) throw sessionErrors.unknownSnapshot();
    return position;
  }
}
