/** A session that does not log rows also logs what it does to its temporary tables, in the same words as for real ones. */
import type { QueryEvent, StatementOutline } from "@skein/mysql";
import { concernedNames } from "./written-statement.ts";

const tablesMax = 100_000;

export class TemporaryTables {
  readonly #keys = new Set<string>();

  /** Call with each statement. True if it empties or alters a temporary table whose creation was seen. */
  changes(outline: StatementOutline, event: Pick<QueryEvent, "serverId" | "threadId" | "schema" | "isThreadSpecific">): boolean {
    const keys = concernedNames(outline, event.schema).map(({ schema, name }) =>
      JSON.stringify([event.serverId, event.threadId, schema, name]),
    );
    const [subject = "", ...others] = keys;
    if (outline.what === "drop table") for (const key of keys) this.#keys.delete(key);
    else if (outline.isTemporary) this.#note(subject);
    if (!/^(?:truncate table|alter table|(?:create|drop) index)$/.test(outline.what)) return false;
    if (event.isThreadSpecific !== true || !this.#keys.has(subject)) return false;
    for (const renamed of others) {
      this.#keys.delete(subject);
      this.#note(renamed);
    }
    return true;
  }

  /** A source that crashes logs no DROP for them. */
  #note(key: string): void {
    if (this.#keys.size === tablesMax) this.#keys.clear();
    this.#keys.add(key);
  }
}
