/** The writes between two flushes. */
import type { Family } from "../engine.ts";
import { OrderedChanges } from "./ordered-changes.ts";

export type Layer = Readonly<Record<Family, OrderedChanges>>;

export function emptyLayer(): Layer {
  return { default: new OrderedChanges(), lock: new OrderedChanges(), write: new OrderedChanges(), local: new OrderedChanges() };
}

/** Overwritten values count too, so the size also bounds the log that is replayed after a crash. */
export function sizeOf(layer: Layer): number {
  return layer.default.sizeBytes + layer.lock.sizeBytes + layer.write.sizeBytes + layer.local.sizeBytes;
}

/** How many changes a snapshot taken now will see. */
export function countsOf(layer: Layer): Readonly<Record<Family, number>> {
  return { default: layer.default.count, lock: layer.lock.count, write: layer.write.count, local: layer.local.count };
}
