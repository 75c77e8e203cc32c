/** Chooses the relay files to remove. They are always the oldest, so that the rest has no holes. */
import { compareBinlogFiles } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";

export interface RelayFile {
  readonly segment: string;
  readonly name: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
}

export type PurgeRule =
  /** `segment` is a subfolder or just its number; empty means the latest. */
  | { readonly kind: "before"; readonly segment: string; readonly name: string }
  | { readonly kind: "limits"; readonly modifiedBeforeMs: number; readonly missingBytes: number };

/** `files` are oldest first. `needed` names the files of the `latest` segment that are being written or hold a checkpoint. */
export function filesToPurge(files: readonly RelayFile[], rule: PurgeRule, latest: string, needed: readonly string[]): RelayFile[] {
  return files
    .slice(0, countAsked(files, rule, latest))
    .filter(({ segment, name }) => segment !== latest || needed.every((each) => compareBinlogFiles(name, each) < 0));
}

function countAsked(files: readonly RelayFile[], rule: PurgeRule, latest: string): number {
  if (rule.kind === "before") {
    const wanted = rule.segment || latest;
    const isWanted = (segment: string) => segment === wanted || Number(segment.split(".")[1]) === Number(wanted);
    const count = files.findIndex(({ segment, name }) => name === rule.name && isWanted(segment));
    if (count === -1) throw dmErrors.relayFileUnknown([`${wanted}/${rule.name}`]);
    return count;
  }
  let freedBytes = 0;
  for (const [count, file] of files.entries()) {
    if (freedBytes >= rule.missingBytes && file.modifiedMs >= rule.modifiedBeforeMs) return count;
    freedBytes += file.sizeBytes;
  }
  return files.length;
}
