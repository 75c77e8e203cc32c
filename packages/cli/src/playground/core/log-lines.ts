const lengthMax = 300;

/** Why a process exited, from the tail of its log: the fatal error without its consequences, or else the last line. */
export function whyEnded(logEnd: string): string | null {
  const lines = logEnd.split("\n").filter((line) => line !== "");
  const line = lines.findLast((each) => each.includes("[FATAL]")) ?? lines.at(-1);
  if (line === undefined) return null;
  return line.length <= lengthMax ? line : `${line.slice(0, lengthMax - 1)}…`;
}
