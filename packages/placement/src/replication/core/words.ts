/** Lists and counts in sentences for operators. */

/** `store 1`, `stores 1, 2` */
export function storesText(ids: readonly number[]): string {
  return `${ids.length === 1 ? "store" : "stores"} ${ids.join(", ")}`;
}

/** `1 region`, `2 regions` */
export function countText(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}
