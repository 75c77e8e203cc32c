/** How a statement gets to the target: as it was written, taken apart, or not at all. */
import type { StatementOutline } from "@skein/mysql";
import { exchangesNames, type PlaceName } from "./written-statement.ts";

export interface WayFacts {
  /** Both servers are of one family, and their versions interpret the statement the same way. */
  readonly isSameDialect: boolean;
  /** Tables and sequences that the statement creates, alters or drops. */
  readonly names: readonly PlaceName[];
  readonly defaultSchema: string;
  readonly isWanted: (name: PlaceName) => boolean;
  /** Belongs to a run of gh-ost or pt-online-schema-change. */
  readonly isToolTable: (name: PlaceName) => boolean;
  /** The table was copied after this statement. */
  readonly isCopied: (name: PlaceName) => boolean;
  /** Its copy ended after this statement. */
  readonly mayBeCopied: (name: PlaceName) => boolean;
  /** Its route fills columns that only the target has. */
  readonly hasExtracted: (name: PlaceName) => boolean;
  /** An event filter may leave out a part of such statements on these tables. */
  readonly hasFilter: boolean;
}

export type DdlWay =
  | { readonly kind: "nothing"; readonly why: string }
  | { readonly kind: "asWritten" }
  /** Parsed and printed again, one change at a time. */
  | { readonly kind: "rebuilt"; readonly why: string }
  /** They are renamed out of the task, so the target drops them. */
  | { readonly kind: "leave"; readonly names: readonly PlaceName[] }
  /** Rows would enter or leave the task without appearing in the binlog. */
  | { readonly kind: "refuse"; readonly why: string };

export function ddlWay(outline: StatementOutline, facts: WayFacts): DdlWay {
  const { names, isWanted, isToolTable, isCopied } = facts;
  if (names.some(isToolTable)) return { kind: "rebuilt", why: "it is part of an online schema change" };
  if (names.length > 0) {
    const unwanted = names.filter((name) => !isWanted(name));
    if (unwanted.length === names.length) return { kind: "nothing", why: "its tables are not migrated" };
    if (names.filter(isWanted).every(isCopied)) return { kind: "nothing", why: "the copy began after it" };
    if (unwanted.length > 0) return acrossTheBorder(outline, facts);
    const late = names.find(facts.mayBeCopied);
    if (late !== undefined && outline.names.some(({ role }) => role === "exchanged"))
      return { kind: "refuse", why: `${late.schema}.${late.name} exchanged rows with another table before its copy had ended` };
    if (names.some(isCopied)) return { kind: "rebuilt", why: "the copy of some of its tables began after it" };
  }
  if (!facts.isSameDialect) return { kind: "rebuilt", why: "the target has another dialect" };
  if (facts.hasFilter) return { kind: "rebuilt", why: "an event filter may exclude part of it" };
  if (exchangesNames(outline, facts.defaultSchema)) return { kind: "rebuilt", why: "only its single steps can be retried safely" };
  const like = outline.names.find(({ role }) => role === "like");
  const pattern = like === undefined ? [] : [{ schema: like.schema ?? facts.defaultSchema, name: like.name }];
  if (!pattern.every(isWanted)) return { kind: "rebuilt", why: "the table after LIKE is not migrated" };
  if (/^(?:alter table|create (?:table|index))/.test(outline.what) && [...names, ...pattern].some(facts.hasExtracted))
    return { kind: "rebuilt", why: "the target's tables and their keys may have extracted columns" };
  return { kind: "asWritten" };
}

function acrossTheBorder(outline: StatementOutline, { names, isWanted, isCopied, defaultSchema }: WayFacts): DdlWay {
  const shown = ({ schema, name }: PlaceName) => `${schema}.${name}`;
  if (outline.what === "drop table" || outline.what === "drop sequence")
    return { kind: "rebuilt", why: "some of its tables are not migrated" };
  const placeOf = ({ schema = defaultSchema, name }: { readonly schema?: string; readonly name: string }) => ({ schema, name });
  const renamed = outline.names.filter(({ role }) => role === "subject" || role === "newName").map(placeOf);
  if (outline.names.some(({ role }) => role === "exchanged")) {
    const [stranger] = names.filter((name) => !isWanted(name));
    return { kind: "refuse", why: `rows are exchanged with ${shown(stranger as PlaceName)}, which is not migrated` };
  }
  const leaving: PlaceName[] = [];
  for (let at = 0; at + 1 < renamed.length; at += 2) {
    const [from, to] = [renamed[at] as PlaceName, renamed[at + 1] as PlaceName];
    if (isWanted(from) && !isWanted(to)) leaving.push(from);
    if (!isWanted(from) && isWanted(to) && !isCopied(to)) {
      return { kind: "refuse", why: `${shown(to)} was ${shown(from)}, which is not migrated: its rows are not in the target` };
    }
  }
  // If some tables stay in the task, split the RENAME so that each is handled separately.
  return leaving.length * 2 === renamed.length
    ? { kind: "leave", names: leaving }
    : { kind: "rebuilt", why: "some of its tables are renamed out of the task" };
}
