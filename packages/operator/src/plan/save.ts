import { formatMeta } from "../topology/meta.ts";
import type { Meta } from "../topology/types.ts";
import { type LocalStep, localStage, type Stage } from "./plan.ts";

export function saveMetaStage(meta: Meta, ...before: LocalStep[]): Stage {
  return localStage("Save the metadata", ...before, { kind: "save-meta", text: formatMeta(meta) });
}
