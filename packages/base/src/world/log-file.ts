/** A log file of a real process. */
import { closeSync, openSync, readdirSync, renameSync, rmSync, statSync, writeSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { causeText } from "../core/errors.ts";
import type { LogSink } from "../logger.ts";
import { makeFolder } from "./make-folder.ts";

export interface LogRotation {
  /** The size at which the file is rotated. */
  readonly bytesMax?: number | undefined;
  /** At each rotation, rotated files beyond this number or this age are deleted. 0 keeps them. */
  readonly backupsMax?: number | undefined;
  readonly daysMax?: number | undefined;
}

/**
 * Appends to `path`, rotating it to `<name>-<time>.log` at `bytesMax` (default 512 MiB). Lines that cannot be written are dropped, so that
 * a full log disk does not kill the process; this is reported once on standard error.
 */
export function logFile(path: string, options: LogRotation = {}): LogSink {
  const bytesMax = options.bytesMax ?? 512 * 1024 * 1024;
  makeFolder(dirname(path));
  const open = () => openSync(path, "a", 0o640);
  let descriptor = open();
  let size = statSync(path).size;
  /** The last line was only partly written. */
  let isTorn = false;
  let hasComplained = false;

  const putAside = () => {
    renameSync(path, `${path.replace(/\.log$/, "")}-${new Date().toISOString().replaceAll(":", "-")}.log`);
    const before = descriptor;
    descriptor = open();
    closeSync(before);
    size = 0;
    isTorn = false;
    deleteBackups(path, options);
  };
  return {
    write: (line) => {
      try {
        if (size > 0 && size + Buffer.byteLength(line) > bytesMax) putAside();
        const bytes = Buffer.from(isTorn ? `\n${line}` : line, "utf8");
        const written = writeSync(descriptor, bytes);
        size += written;
        isTorn = written < bytes.length && (isTorn || written > 0);
        if (written < bytes.length) throw new Error("no room");
        hasComplained = false;
      } catch (error) {
        if (!hasComplained) complain(`dropping lines from the log ${path}: ${causeText(error)}\n`);
        hasComplained = true;
      }
    },
  };
}

function deleteBackups(path: string, { backupsMax = 0, daysMax = 0 }: LogRotation): void {
  const backup = new RegExp(`^${RegExp.escape(basename(path, ".log"))}-\\d{4}-\\d\\d-\\d\\dT[\\d.-]+Z\\.log$`);
  const newestFirst = readdirSync(dirname(path))
    .filter((name) => backup.test(name))
    .sort()
    .reverse();
  for (const [at, name] of newestFirst.entries()) {
    const file = join(dirname(path), name);
    const isTooOld = daysMax > 0 && statSync(file).mtimeMs < Date.now() - daysMax * 86_400_000;
    if (isTooOld || (backupsMax > 0 && at >= backupsMax)) rmSync(file, { force: true });
  }
}

function complain(text: string): void {
  try {
    writeSync(2, text);
  } catch {
    // there is nowhere to report it: standard error may be on the same disk
  }
}
