import type { World } from "@skein/base";
import type { CatalogStore } from "./catalog-store.ts";
import type { DataDisks } from "./data-disks.ts";

/** What the parts of the control node share. */
export interface Control {
  readonly world: World;
  readonly store: CatalogStore;
  readonly disks: DataDisks;
  /** One answer from each member of the view, by its number. */
  readonly askAll: (question: "openPaths" | "diskKeys") => Promise<Map<number, string[]>>;
}
