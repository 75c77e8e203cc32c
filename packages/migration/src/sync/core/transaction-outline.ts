/**
 * Which rows events of a transaction count when it ends. Logs have what was rolled back, too, when a transaction did something
 * that cannot be undone, such as making a temporary table:
 *
 *   begin ─ rows 1 ─ SAVEPOINT s ─ rows 2 ─ rows 3 ─ ROLLBACK TO s ─ rows 4 ─ commit     rows 1 and 4 count
 */
import { dmErrors } from "../../errors.ts";

export class TransactionOutline {
  #rowsEvents = 0;
  #savepoints: { readonly name: string; readonly rowsEvents: number }[] = [];
  /** Numbers of rows events, both ends included. */
  readonly #undone: { readonly from: number; readonly to: number }[] = [];

  /** Rows events so far. */
  get rowsEvents(): number {
    return this.#rowsEvents;
  }

  /** The number of the rows event, from 1 on. */
  addRows(): number {
    return ++this.#rowsEvents;
  }

  /** `SAVEPOINT`, `RELEASE SAVEPOINT`, `ROLLBACK TO`, as logged. Throws if the rows that a rollback undid are unknown. */
  addSavepoint(sql: string): void {
    const match = form.exec(sql);
    if (match === null) return;
    const verb = (match[1] as string).toLowerCase();
    // Servers compare these names without regard to case and accents.
    const name = (match[2]?.replaceAll("``", "`") ?? match[3]?.replaceAll('""', '"') ?? match[4] ?? "")
      .normalize("NFD")
      .replaceAll(/[\u0300-\u036f]/g, "")
      .toLowerCase();
    const at = this.#savepoints.findLastIndex((savepoint) => savepoint.name === name);
    if (verb === "savepoint") {
      this.#savepoints = [...this.#savepoints.filter((savepoint) => savepoint.name !== name), { name, rowsEvents: this.#rowsEvents }];
    } else if (at >= 0) {
      const { rowsEvents } = this.#savepoints[at] as { readonly rowsEvents: number };
      const isRelease = verb.startsWith("release");
      this.#savepoints = this.#savepoints.slice(0, isRelease ? at : at + 1);
      if (!isRelease && rowsEvents < this.#rowsEvents) this.#undone.push({ from: rowsEvents + 1, to: this.#rowsEvents });
    } else if (verb.startsWith("rollback")) {
      throw dmErrors.binlogEvent([`${sql} names no savepoint of its transaction, so the rows that it undid are unknown`]);
    }
  }

  isKept(rowsEvent: number): boolean {
    return this.#undone.length === 0 || !this.#undone.some(({ from, to }) => from <= rowsEvent && rowsEvent <= to);
  }
}

const form =
  /^\s*(SAVEPOINT|RELEASE\s+SAVEPOINT|ROLLBACK\s+(?:WORK\s+)?TO(?:\s+SAVEPOINT)?)\s+(?:`((?:[^`]|``)*)`|"((?:[^"]|"")*)"|(\S+))/i;
