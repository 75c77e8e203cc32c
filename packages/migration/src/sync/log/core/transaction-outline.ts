/**
 * Which rows events of a transaction count when it ends. Logs have what was rolled back, too, when a transaction did something
 * that cannot be undone, such as making a temporary table:
 *
 *   begin ─ rows 1 ─ SAVEPOINT s ─ rows 2 ─ rows 3 ─ ROLLBACK TO s ─ rows 4 ─ commit     rows 1 and 4 count
 */
import { dmErrors } from "../../../errors.ts";

interface Savepoint {
  readonly name: string;
  readonly rowsEvents: number;
  /** When the name was first set. */
  readonly firstRowsEvents: number;
}

/** Numbers of rows events, both ends included. In ascending order, without overlaps. */
type Ranges = { readonly from: number; readonly to: number }[];

export class TransactionOutline {
  #rowsEvents = 0;
  /** Oldest first. ORMs set one with a new name for each row of an import, and servers do not log the release. */
  readonly #savepoints: Savepoint[] = [];
  /** Most transactions have no savepoint, and a map is costly to make. */
  #latestByName: Map<string, Savepoint> | null = null;
  readonly #undone: Ranges = [];
  readonly #doubted: Ranges = [];

  /** Rows events so far. */
  get rowsEvents(): number {
    return this.#rowsEvents;
  }

  /** The number of the rows event, from 1 on. The rows of an XA COMMIT bring `mayBeUndone` from the transaction that was prepared. */
  addRows(mayBeUndone = false): number {
    const number = ++this.#rowsEvents;
    if (mayBeUndone) addRange(this.#doubted, number, number);
    return number;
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
    const known = this.#latestByName?.get(name);
    if (verb === "savepoint") {
      this.#set({ name, rowsEvents: this.#rowsEvents, firstRowsEvents: known?.firstRowsEvents ?? this.#rowsEvents });
    } else if (known !== undefined) {
      for (const ended of this.#savepoints.splice(this.#savepoints.lastIndexOf(known))) this.#latestByName?.delete(ended.name);
      if (verb.startsWith("release")) return;
      this.#set(known);
      addRange(this.#undone, known.rowsEvents + 1, this.#rowsEvents);
      if (known.firstRowsEvents < known.rowsEvents) addRange(this.#doubted, known.firstRowsEvents + 1, this.#rowsEvents);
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

  #set(savepoint: Savepoint): void {
    this.#savepoints.push(savepoint);
    (this.#latestByName ??= new Map()).set(savepoint.name, savepoint);
  }
}

/** No earlier range may end after `to`. */
function addRange(ranges: Ranges, from: number, to: number): void {
  if (from > to) return;
  const [joined] = ranges.splice(ranges.findLastIndex((range) => range.to < from - 1) + 1);
  ranges.push({ from: Math.min(from, joined?.from ?? from), to });
}

function includes(ranges: Ranges, number: number): boolean {
  for (let low = 0, high = ranges.length; low < high;) {
    const middle = (low + high) >>> 1;
    const { from, to } = ranges[middle] as Ranges[number];
    if (number < from) high = middle;
    else if (number > to) low = middle + 1;
    else return true;
  }
  return false;
}

const form =
  /^\s*(SAVEPOINT|RELEASE\s+SAVEPOINT|ROLLBACK\s+(?:WORK\s+)?TO(?:\s+SAVEPOINT)?)\s+(?:`((?:[^`]|``)*)`|"((?:[^"]|"")*)"|(\S+))/i;
