/** A validator's expected stage, as `validation start` and `stop` leave it in the metadata store. */
import { type KeyValue, textOf } from "@skein/metastore";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { StageValue } from "../wire/keys.ts";
import { stageNumbers } from "../wire/messages.ts";

export interface ValidatorStage extends StageValue {
  /** Absent if the task file enabled the validator. */
  readonly mode?: "fast" | "full";
  readonly startTime?: string;
}

/** Null if neither a command nor the task file has enabled it. */
export function validatorStage(item: KeyValue | null, config: SubtaskConfig): ValidatorStage | null {
  if (item !== null) return JSON.parse(textOf(item)) as ValidatorStage;
  return config.validator.mode === "none" ? null : { expect: stageNumbers.Running, source: config.sourceId, task: config.name };
}
