/** A session that does not log rows also logs what it does to its temporary tables, in the same words as for real ones. */
import type { QueryEvent, StatementOutline } from "@skein/mysql";
import { renamesOf } from "./rename-evidence.ts";
import { concernedNames, type PlaceName } from "./written-statement.ts";

/** Every checkpoint holds them all. */
const tablesMax = 1000;

export class TemporaryTables {
  readonly #keys: Set<string>;
  #isUnsaved = false;

  /** `saved`: the result of `takeUnsaved` that the checkpoint holds. */
  constructor(saved: readonly string[]) {
    this.#keys = new Set(saved);
  }

  /** All of them if one has come or gone since the last call, else null. */
  takeUnsaved(): string[] | null {
    if (!this.#isUnsaved) return null;
    this.#isUnsaved = false;
    return [...this.#keys];
  }

  /** Call with each statement. True if it empties or alters a temporary table whose creation was seen. */
  changes(outline: StatementOutline, event: Pick<QueryEvent, "serverId" | "threadId" | "schema" | "isThreadSpecific">): boolean {
    const keyOf = ({ schema, name }: PlaceName) => JSON.stringify([event.serverId, event.threadId, schema, name]);
    const keys = concernedNames(outline, event.schema).map(keyOf);
    const [subject = "", ...others] = keys;
    // The log does not mark a RENAME TABLE as its session's own, so only the names follow it here.
    if (outline.what === "rename table") for (const { from, to } of renamesOf(outline, event.schema)) this.#rename(keyOf(from), keyOf(to));
    if (/^drop (?:table|sequence)$/.test(outline.what)) for (const key of keys) this.#forget(key);
    else if (outline.isTemporary) this.#note(subject);
    if (!/^(?:truncate table|alter table|(?:create|drop) index)$/.test(outline.what)) return false;
    if (event.isThreadSpecific !== true || !this.#keys.has(subject)) return false;
    for (const renamed of others) this.#rename(subject, renamed);
    return true;
  }

  #rename(from: string, to: string): void {
    if (!this.#keys.has(from)) return;
    this.#forget(from);
    this.#note(to);
  }

  #forget(key: string): void {
    if (this.#keys.delete(key)) this.#isUnsaved = true;
  }

  /** The oldest makes room, since a source that crashes logs no DROP for them. */
  #note(key: string): void {
    const [oldest = ""] = this.#keys;
    if (this.#keys.size === tablesMax) this.#keys.delete(oldest);
    this.#keys.add(key);
    this.#isUnsaved = true;
  }
}
