/**
 * A finding is a coded error that a precheck, the status or a cutover reports without throwing it. It is blocking if rows or
 * definitions are or may be wrong or missing, and otherwise a note. Pure.
 */
import type { CodedError } from "@skein/base";
import { dmErrors } from "./errors.ts";

export type FindingClass = "blocking" | "note";

type Finding = Pick<CodedError, "code" | "detail">;

/** Every other code is blocking, so a new finding is safe until somebody decides otherwise. */
const notes: ReadonlySet<number> = new Set(
  [
    dmErrors.note,
    // The rows are right, and the target behaves or stores them in its own way.
    dmErrors.counterMayLag,
    dmErrors.schemaDefaults,
    dmErrors.writesMayDiffer,
    dmErrors.nearestCollation,
    dmErrors.caseSensitiveTarget,
    dmErrors.storageDiffers,
    dmErrors.strayTables,
    // The task stops before a row is wrong.
    dmErrors.sessionDependentPart,
    dmErrors.unloggedColumn,
    dmErrors.checkedWithoutParent,
    dmErrors.targetLogsStatements,
    // The task's own filters are the cause.
    dmErrors.filterGap,
    // Nothing is known to differ, and a cutover compares every row.
    dmErrors.notCompared,
  ].map(({ code }) => code),
);

export const classOf = (code: number): FindingClass => (notes.has(code) ? "note" : "blocking");

const firstTable = /`((?:[^`]|``)+)`\.(?:`((?:[^`]|``)+)`|\*)/;

/**
 * What `accept` calls it: `26107:shop.item`, `26173:shop` for a whole database, or the code alone. The table is the first that the
 * message names, since a stored finding has nothing else.
 */
export function findingName({ code, detail }: Finding): string {
  const names = (firstTable.exec(detail) ?? []).slice(1).flatMap((name: string | undefined) => name?.replaceAll("``", "`") ?? []);
  return names.length === 0 ? String(code) : `${code}:${names.join(".")}`;
}

/** A code alone accepts it for every table. Names may be quoted, as in messages. */
export function isAccepted(name: string, accept: readonly string[] = []): boolean {
  const plain = (text: string) => text.replaceAll("`", "");
  return accept.some((entry) => plain(entry) === plain(name) || name.startsWith(`${entry}:`));
}

export function blockingOf<T extends Finding>(findings: readonly T[], accept: readonly string[] = []): T[] {
  return findings.filter((finding) => classOf(finding.code) === "blocking" && !isAccepted(findingName(finding), accept));
}

/** The names of those that are not accepted, each once. */
export const blockingNames = (findings: readonly Finding[], accept?: readonly string[]): string[] => [
  ...new Set(blockingOf(findings, accept).map(findingName)),
];

const namesShownMax = 20;

export function refuseBlocking(names: readonly string[]): void {
  if (names.length > 0) throw refusalFor(names);
}

export function refusalFor(names: readonly string[]): CodedError {
  const more = names.length > namesShownMax ? ` and ${names.length - namesShownMax} more` : "";
  return dmErrors.blockingFindings([names.slice(0, namesShownMax).join(", ") + more]);
}

/** Such as `blocking, 26107:shop.item`. `blocking` are the names that are not accepted. */
export function standingText(finding: Finding, blocking: readonly string[]): string {
  const name = findingName(finding);
  if (classOf(finding.code) === "note") return "note";
  return blocking.includes(name) ? `blocking, ${name}` : "accepted";
}

/** What a difference in the definition of each of these quoted tables is called. */
export const differenceNames = (tables: readonly string[]): string[] =>
  tables.map((table) => findingName(dmErrors.definitionDiffers([table, []])));

const codes: ReadonlySet<number> = new Set(Object.values(dmErrors).map(({ code }) => code));

/** Returns the entries. A misspelt one would otherwise accept nothing, and not say why. */
export function checkedAccept(entries: readonly string[]): readonly string[] {
  const wrong = entries.find((entry) => !codes.has(Number(/^(\d+)(?::.+)?$/s.exec(entry)?.[1])));
  if (wrong !== undefined) throw dmErrors.acceptInvalid([wrong]);
  return entries;
}
