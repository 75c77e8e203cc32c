/** The writes between two flushes. */
import type { Family } from "../engine.ts";
import { OrderedChanges } from "./ordered-changes.ts";

export type Layer = Readonly<Record<Family, OrderedChanges>>;

/** It is expected to grow like the one before. */
export function emptyLayer(before?: Layer): Layer {
  const log = (family: Family) => new OrderedChanges(before?.[family]);
  return { default: log("default"), lock: log("lock"), write: log("write"), local: log("local") };
}

/** Overwritten values count too, so the size also bounds the log that is replayed after a crash. */
export function sizeOf(layer: Layer): number {
  return layer.default.sizeBytes + layer.lock.sizeBytes + layer.write.sizeBytes + layer.local.sizeBytes;
}

/** How many changes a snapshot taken now will see. */
export function countsOf(layer: Layer): Readonly<Record<Family, number>> {
  return { default: layer.default.count, lock: layer.lock.count, write: layer.write.count, local: layer.local.count };
}
