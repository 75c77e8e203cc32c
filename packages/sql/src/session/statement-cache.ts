import type { Ast, ByteString } from "@skein/mysql";
import type { Statement } from "./request.ts";

/** For each generation. A statement with its plans takes some hundred times the size of its text. */
const textBytesMax = 128 * 1024;

/** Parsed statements by their text. Those not used for a whole generation are dropped, which keeps a hit to one lookup. */
export class StatementCache {
  #recent = new Map<ByteString, Entry>();
  #older = new Map<ByteString, Entry>();
  #recentBytes = 0;
  #schemaVersion = 0;

  /** Outdated plans would keep their schemas in memory. */
  dropPlansBefore(schemaVersion: number): void {
    if (schemaVersion === this.#schemaVersion) return;
    this.#schemaVersion = schemaVersion;
    for (const entry of [...this.#recent.values(), ...this.#older.values()]) entry.plans = [];
  }

  get(text: ByteString, sqlMode: string, parse: () => Ast.ParsedStatement): Statement {
    const recent = this.#recent.get(text);
    if (recent?.sqlMode === sqlMode) return recent;
    const older = this.#older.get(text);
    const entry = older?.sqlMode === sqlMode ? older : { sqlMode, parsed: parse(), plans: [] };
    if (text.length <= textBytesMax / 8) this.#add(text, entry);
    return entry;
  }

  #add(text: ByteString, entry: Entry): void {
    if (this.#recentBytes + text.length > textBytesMax) {
      this.#older = this.#recent;
      this.#recent = new Map();
      this.#recentBytes = 0;
    }
    this.#recent.set(text, entry);
    this.#recentBytes += text.length;
  }
}

interface Entry extends Statement {
  readonly sqlMode: string;
}
