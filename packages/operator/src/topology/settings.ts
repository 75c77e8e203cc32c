/** Servers' own settings, in which `a.b: 1` and `a: {b: 1}` mean the same. */
import { isRecord } from "@skein/base";
import type { Table } from "./types.ts";

/** Nests dotted keys. Later layers win: tables are merged, while values and lists are replaced. */
export function mergeSettings(...layers: readonly (Table | undefined)[]): Table {
  return layers.reduce<Table>((merged, layer) => overlay(merged, layer ?? {}, ""), {});
}

export function settingAt(settings: Table, path: string): unknown {
  return path.split(".").reduce<unknown>((value, key) => (isRecord(value) ? value[key] : undefined), settings);
}

function overlay(base: Table, layer: Table, parent: string): Table {
  const merged = new Map(Object.entries(base));
  for (const [dotted, given] of Object.entries(layer)) {
    // A label's name may contain dots: topology.kubernetes.io/zone
    const [key = "", ...rest] = parent === "labels" ? [dotted] : dotted.split(".");
    const value = rest.length > 0 ? { [rest.join(".")]: given } : given;
    const old = merged.get(key);
    merged.set(key, isRecord(value) ? overlay(isRecord(old) ? old : {}, value, key) : value);
  }
  return Object.fromEntries(merged);
}
