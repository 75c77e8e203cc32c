/**
 * Which rows events of a transaction count when it ends. Logs have what was rolled back, too, when a transaction did something
 * that cannot be undone, such as making a temporary table:
 *
 *   begin ─ rows 1 ─ SAVEPOINT s ─ rows 2 ─ rows 3 ─ ROLLBACK TO s ─ rows 4 ─ commit     rows 1 and 4 count
 */
import { dmErrors } from "../../errors.ts";

interface Savepoint {
  readonly name: string;
  readonly rowsEvents: number;
  /** When the name was first set. */
  readonly firstRowsEvents: number;
}

/** Numbers of rows events, both ends included. */
type Ranges = { readonly from: number; readonly to: number }[];

export class TransactionOutline {
  #rowsEvents = 0;
  #savepoints: Savepoint[] = [];
  readonly #undone: Ranges = [];
  readonly #doubted: Ranges = [];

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
      const set = { name, rowsEvents: this.#rowsEvents, firstRowsEvents: this.#savepoints[at]?.firstRowsEvents ?? this.#rowsEvents };
      this.#savepoints = [...this.#savepoints.filter((savepoint) => savepoint.name !== name), set];
    } else if (at >= 0) {
      const { rowsEvents, firstRowsEvents } = this.#savepoints[at] as Savepoint;
      const isRelease = verb.startsWith("release");
      this.#savepoints = this.#savepoints.slice(0, isRelease ? at : at + 1);
      if (!isRelease && rowsEvents < this.#rowsEvents) this.#undone.push({ from: rowsEvents + 1, to: this.#rowsEvents });
      if (!isRelease && firstRowsEvents < rowsEvents) this.#doubted.push({ from: firstRowsEvents + 1, to: rowsEvents });
    } else if (verb.startsWith("rollback")) {
      throw dmErrors.binlogEvent([`${sql} names no savepoint of its transaction, so the rows that it undid are unknown`]);
    }
  }

  isKept(rowsEvent: number): boolean {
    return !includes(this.#undone, rowsEvent);
  }

  /** A savepoint of a trigger or function ends with it, and the caller's of that name counts again. The log shows neither. */
  mayBeUndone(rowsEvent: number): boolean {
    return includes(this.#doubted, rowsEvent);
  }
}

function includes(ranges: Ranges, number: number): boolean {
  return ranges.some(({ from, to }) => from <= number && number <= to);
}

const form =
  /^\s*(SAVEPOINT|RELEASE\s+SAVEPOINT|ROLLBACK\s+(?:WORK\s+)?TO(?:\s+SAVEPOINT)?)\s+(?:`((?:[^`]|``)*)`|"((?:[^"]|"")*)"|(\S+))/i;
