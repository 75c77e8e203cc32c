/** Filters go by a table's name, but the rows that they have kept in the target follow the table when it is renamed. */
import { quoteTable } from "@skein/mysql";
import type { PlaceName } from "./written-statement.ts";

/** Beyond it the oldest names are forgotten. None is otherwise, since a filter may have ignored the statement that gave it up. */
const namesMax = 1000;

export class KeptRowHeirs {
  readonly #keep: (names: readonly string[]) => void;
  #names: readonly string[];

  /** `keep` is given what the next checkpoint has to hold. */
  constructor(names: readonly string[], keep: (names: readonly string[]) => void) {
    this.#names = names;
    this.#keep = keep;
    keep(names);
  }

  has({ schema, name }: PlaceName): boolean {
    return this.#names.includes(quoteTable(schema, name));
  }

  add({ schema, name }: PlaceName): void {
    this.#names = [...this.#names, quoteTable(schema, name)].slice(-namesMax);
    this.#keep(this.#names);
  }
}
