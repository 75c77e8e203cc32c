/** The answers that a shard can get for a statement. */
import type { CodedError } from "@skein/base";
import type { Member, Run } from "./group.ts";

export interface Conflict {
  /** Names both statements, and the commands that solve it. */
  readonly error: CodedError;
  /** The other side's statements. */
  readonly others: readonly string[];
}

export type Verdict =
  | { readonly kind: "pass" }
  | ({ readonly kind: "run" } & Run)
  | { readonly kind: "wait"; readonly awaited: readonly string[]; readonly conflict: Conflict | null }
  | { readonly kind: "refuse"; readonly error: CodedError };

export const waitFor = (awaited: readonly string[], conflict: Conflict | null = null): Verdict => ({ kind: "wait", awaited, conflict });

/** For a POSIX shell: lock ids contain backquotes. */
export function shellWord(text: string): string {
  return /^[\w.:@/=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** The arguments that aim a `binlog` command at one statement. */
export function binlogWords(task: string, source: string, position: string): string {
  return `${shellWord(task)} -s ${shellWord(source)} -b ${shellWord(position)}`;
}

/** The commands that take a waiting shard past its statement. */
export function remedy(task: string, { source, waiting }: Member): string {
  const where = binlogWords(task, source, waiting?.place.position ?? "");
  return (
    `Please use \`dmctl binlog replace ${where} <statement>\` to give the shard a statement that agrees with the others, ` +
    `or change the target table yourself and use \`dmctl binlog skip ${where}\`.`
  );
}
