/** How much binlog is left, and when it will be gone. The source keeps writing, so only the rate at which the backlog shrinks counts. */

export interface BinlogFile {
  readonly name: string;
  readonly bytes: number;
}

const windowMs = 30_000;
const evidenceMsMin = 3000;

/** `applied` is a position as `query-status` prints it. Null if the source does not list its file. */
export function backlogBytes(files: readonly BinlogFile[], applied: string): number | null {
  const [, file, offset] = /^\((.*), (\d+)\)$/.exec(applied) ?? [];
  const first = files.findIndex(({ name }) => name === file);
  return first < 0 ? null : Math.max(0, files.slice(first).reduce((sum, { bytes }) => sum + bytes, 0) - Number(offset));
}

export class BacklogMeter {
  #samples: { readonly atMs: number; readonly bytes: number }[] = [];

  /** Null discards the measurements. */
  note(atMs: number, bytes: number | null): void {
    this.#samples = bytes === null ? [] : [...this.#samples.filter((each) => atMs - each.atMs <= windowMs), { atMs, bytes }];
  }

  get bytes(): number {
    return this.#samples.at(-1)?.bytes ?? 0;
  }

  get outlook(): number | "unknown" | "never" {
    const [first, last] = [this.#samples[0], this.#samples.at(-1)];
    if (first === undefined || last === undefined || last.atMs - first.atMs < evidenceMsMin) return "unknown";
    if (last.bytes === first.bytes) return "unknown";
    const bytesPerSecond = (1000 * (first.bytes - last.bytes)) / (last.atMs - first.atMs);
    return bytesPerSecond > 0 ? Math.ceil(last.bytes / bytesPerSecond) : "never";
  }
}
