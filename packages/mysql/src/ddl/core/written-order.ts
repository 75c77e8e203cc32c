/** Servers name unnamed keys and checks in the order in which they are written, so that order is part of a CREATE TABLE. */
import type { CreateTable, ElementList } from "./ast.ts";

const usualOrder: readonly ElementList[] = ["columns", "indexes", "foreignKeys", "checks"];

export function isUsualOrder(order: readonly ElementList[]): boolean {
  return order.every((list, at) => usualOrder.indexOf(list) >= usualOrder.indexOf(order[at - 1] ?? list));
}

/** Merges lists that have one item for each element of the statement. */
export function inWrittenOrder<T>({ order = [] }: CreateTable, lists: Readonly<Record<ElementList, readonly T[]>>): T[] {
  const taken = { columns: 0, indexes: 0, foreignKeys: 0, checks: 0 };
  const ordered = order.flatMap((list) => lists[list].slice(taken[list], ++taken[list]));
  return [...ordered, ...usualOrder.flatMap((list) => lists[list].slice(taken[list]))];
}
