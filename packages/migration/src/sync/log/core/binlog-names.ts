/** What the names of binlog files tell. A source that is restarted with another `log_bin` gives its files a new base name. */
import { compareBinlogFiles, parseBinlogFileName } from "@skein/mysql";

const baseOf = (file: string) => parseBinlogFileName(file)?.base;

/** Under the same name. */
export function isLaterFile(file: string, other: string): boolean {
  return baseOf(file) === baseOf(other) && compareBinlogFiles(other, file) > 0;
}

/** Positions are ordered by their files' names, so all changes under a name that sorts earlier would count as applied. */
export function isRenamedBack(file: string, nextFile: string): boolean {
  const [own, next] = [baseOf(file), baseOf(nextFile)];
  return own !== undefined && next !== undefined && own !== next && compareBinlogFiles(nextFile, file) < 0;
}

/** The neighbours of the first files that a server's list lacks, from the file `from` on. The server streams past such a gap without a word. */
export function gapIn(files: readonly string[], from: string): [before: string, after: string] | null {
  const numberOf = (file: string) => parseBinlogFileName(file)?.sequence ?? 0;
  for (const [at, after] of files.entries()) {
    const before = files[at - 1];
    if (before === undefined || !isLaterFile(before, after) || !isLaterFile(from, after)) continue;
    if (numberOf(after) > numberOf(before) + 1) return [before, after];
  }
  return null;
}
