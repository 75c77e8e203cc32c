/** Chooses the key by which the target finds a row. */
import { findColumn, type IndexDefinition, isRowStart, isUnique, type TableDefinition } from "@skein/mysql";

interface PlacedKey {
  readonly index: IndexDefinition;
  /** Places among the written columns; undefined for a part that the target computes. */
  readonly parts: readonly (number | undefined)[];
}

interface RowKeys {
  readonly uniques: readonly PlacedKey[];
  /** One of `uniques`. */
  readonly key: PlacedKey | undefined;
  /** False if two rows of the source may have the same `key`. */
  readonly tellsRowsApart: boolean;
}

/**
 * `written` has the places of columns by their names in lower case. A stricter key of the target may be one that two rows of the source
 * share for a moment. It alone would mix them up, so it gets the columns of one of the source's keys too.
 */
export function rowKeys(
  source: TableDefinition,
  target: TableDefinition,
  written: ReadonlyMap<string, number>,
  isStricter: boolean,
): RowKeys {
  const uniques = target.indexes.filter(isUnique).map((index) => ({ index, parts: namesOf(index).map((name) => written.get(name)) }));
  const key = uniques.find(
    ({ index }) => index.parts.every(({ prefixLength }) => prefixLength === undefined) && canIdentify(namesOf(index), target, written),
  );
  if (key === undefined || !isStricter) return { uniques, key, tellsRowsApart: true };
  const compared = new Set(namesOf(key.index));
  const added = source.indexes
    .filter(isUnique)
    .map((index) => namesOf(index).filter((name) => !compared.has(name)))
    .sort((a, b) => a.length - b.length)
    .find((names) => canIdentify(names, source, written));
  if (added === undefined || added.length === 0) return { uniques, key, tellsRowsApart: added !== undefined };
  // A key with more columns is unique too.
  const wider = { ...key, parts: [...key.parts, ...added.map((name) => written.get(name))] };
  return { uniques: [...uniques, wider], key: wider, tellsRowsApart: true };
}

/** No column has the name of an expression. */
const namesOf = ({ parts }: IndexDefinition) => parts.map(({ column }) => column?.toLowerCase() ?? "");

/** The target may have set the start of a versioned row by its own clock. */
function canIdentify(names: readonly string[], { columns }: TableDefinition, written: ReadonlyMap<string, number>): boolean {
  return names.every((name) => {
    const column = findColumn(columns, name);
    return written.has(name) && column?.nullable === false && !isRowStart(column);
  });
}
