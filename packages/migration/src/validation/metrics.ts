/** The validators' gauges. */
import { Gauge, type Registry } from "prom-client";
import type { SubtaskValidation } from "./subtask-validation.ts";

const helps = {
  error_count: "rows that differ and are neither ignored nor resolved",
  binlog_pos: "offset in the binlog file",
  binlog_file: "number of the binlog file",
  logpos_latency: "bytes behind replication, within one file",
  logfile_latency: "binlog files behind replication",
} as const;

export function registerValidatorMetrics(registry: Registry, validations: () => readonly SubtaskValidation[]): void {
  for (const name of Object.keys(helps) as (keyof typeof helps)[]) {
    const gauge: Gauge = new Gauge({
      name: `dm_validator_validator_${name}`,
      help: helps[name],
      labelNames: ["task", "source_id"],
      registers: [registry],
      collect: () => {
        gauge.reset();
        for (const each of validations()) gauge.set({ task: each.config.name, source_id: each.config.sourceId }, figuresOf(each)[name]);
      },
    });
  }
}

function figuresOf(validation: SubtaskValidation): Record<keyof typeof helps, number> {
  const numbersOf = (position = "") => /(\d+), (\d+)\)$/.exec(position)?.map(Number) ?? [];
  const [, file = 0, offset = 0] = numbersOf(validation.status().validatorBinlog);
  const [, appliedFile = file, appliedOffset = offset] = numbersOf(validation.replication()?.syncerBinlog);
  return {
    error_count: validation.validator.errorCounts[0] ?? 0,
    binlog_pos: offset,
    binlog_file: file,
    logpos_latency: appliedFile === file ? Math.max(0, appliedOffset - offset) : 0,
    logfile_latency: Math.max(0, appliedFile - file),
  };
}
