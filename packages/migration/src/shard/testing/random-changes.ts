/** Schema changes that every shard runs in the same order, starting from `(id INT PRIMARY KEY, c0 INT, c1 INT)`. */
import type { Random } from "@skein/base";

export const firstColumns = "id INT PRIMARY KEY, c0 INT, c1 INT";

export interface PlannedChange {
  /** What follows `ALTER TABLE name`. */
  readonly clause: string;
  /** Afterwards: each column's name, with a number that stays with the column when it is renamed. */
  readonly columns: ReadonlyMap<string, number>;
}

export const startColumns: PlannedChange["columns"] = new Map([
  ["c0", 0],
  ["c1", 1],
]);

/** Names are reused on purpose. */
export function randomChanges(random: Random, count: number): PlannedChange[] {
  const columns = new Map(startColumns);
  const widened = new Set<number>();
  let numbers = columns.size;
  let hasIndex = false;
  const typeOf = (number: number) => `${widened.has(number) ? "BIGINT" : "INT"}${number > 1 ? ` DEFAULT ${number}` : ""}`;
  const next = (): string => {
    const [name, number] = random.pick([...columns]);
    const [other, otherNumber] = random.pick([...columns]);
    const free = Array.from({ length: columns.size + 1 }, (_, at) => `c${at}`).find((each) => !columns.has(each)) as string;
    const kind = random.pick(["add", "add", "drop", "widen", "rename", "swap", "index"] as const);
    if (kind === "drop" && columns.size > 1) {
      columns.delete(name);
      return `DROP ${name}`;
    }
    if (kind === "widen" && !widened.has(number)) {
      widened.add(number);
      return `MODIFY ${name} ${typeOf(number)}`;
    }
    if (kind === "rename") {
      columns.set(free, number).delete(name);
      return `CHANGE ${name} ${free} ${typeOf(number)}`;
    }
    if (kind === "swap" && other !== name) {
      columns.set(name, otherNumber).set(other, number);
      return `CHANGE ${name} ${other} ${typeOf(number)}, CHANGE ${other} ${name} ${typeOf(otherNumber)}`;
    }
    if (kind === "index") {
      hasIndex = !hasIndex;
      return hasIndex ? "ADD INDEX i (id)" : "DROP INDEX i";
    }
    columns.set(free, numbers);
    return `ADD ${free} ${typeOf(numbers++)}${random.pick(["", " FIRST", " AFTER id"])}`;
  };
  return Array.from({ length: count }, () => ({ clause: next(), columns: new Map(columns) }));
}

/** In optimistic mode, a shard that has done all three before another starts leaves that one with a conflict. */
export function addsDropsAndAdds(plan: readonly PlannedChange[]): boolean {
  return /ADD (c\d+) .*DROP \1;.*ADD \1 /.test(plan.map(({ clause }) => clause).join(";"));
}
