/** Looks up rows by values of a merged table's unique key, with the same query in the target and in every shard. */
import type { ByteString, ResultSet } from "@skein/mysql";
import type { Route } from "../../filter/core/router.ts";
import { nameLiteral, textLiteral, textOf } from "../../target/core/meta-tables.ts";

export interface KeyValues {
  readonly columns: readonly string[];
  /** For each row, one literal per column. */
  readonly values: readonly (readonly ByteString[])[];
}

type Rows = Pick<ResultSet, "rows"> & { readonly columns: readonly { readonly name: string }[] };

const valuesPerQueryMax = 500;

export function* inPortions({ columns, values }: KeyValues): Generator<KeyValues> {
  for (let from = 0; from < values.length; from += valuesPerQueryMax)
    yield { columns, values: values.slice(from, from + valuesPerQueryMax) };
}

/** A column that the shard's route adds is a constant there. */
function partsOf({ columns }: KeyValues, extracted: Route["extracted"]): ByteString[] {
  return columns.map((name) => {
    const added = extracted.find(({ column }) => column.toLowerCase() === name.toLowerCase());
    return added === undefined ? nameLiteral(name) : textLiteral(added.value);
  });
}

export function keyCondition(key: KeyValues, extracted: Route["extracted"] = []): ByteString {
  const parts = partsOf(key, extracted);
  if (parts.length === 1) return `${parts[0]} IN (${key.values.join(",")})`;
  return key.values.map((row) => `(${parts.map((part, at) => `${part} = ${row[at]}`).join(" AND ")})`).join(" OR ");
}

/** The key's values come first, since `*` omits invisible columns. */
export function selectByKey(table: ByteString, key: KeyValues, extracted: Route["extracted"]): ByteString {
  const parts = partsOf(key, extracted).map((part, at) => `${part} AS \`key ${at}\``);
  return `SELECT ${parts.join(", ")}, t.* FROM ${table} t WHERE ${keyCondition(key, extracted)}`;
}

/** Compares the columns that both have. */
export function rowsNotIn(some: Rows, others: Rows): Rows["rows"] {
  const namesOf = ({ columns }: Rows) => columns.map(({ name }) => name.toLowerCase());
  const [names, otherNames] = [namesOf(some), namesOf(others)];
  const shared = names.filter((name) => otherNames.includes(name));
  const imageBy = (all: readonly string[]) => {
    const places = shared.map((name) => all.indexOf(name));
    return (row: Rows["rows"][number]) => JSON.stringify(places.map((place) => row[place]));
  };
  const known = new Set(others.rows.map(imageBy(otherNames)));
  const imageOf = imageBy(names);
  return some.rows.filter((row) => !known.has(imageOf(row)));
}

/** `id = 7, name = ann`, from a row of `selectByKey`. */
export function shownKey({ columns }: KeyValues, row: Rows["rows"][number]): string {
  const shown = (bytes: ByteString) =>
    /[\p{Cc}\uFFFD]/u.test(textOf(bytes)) ? `0x${Buffer.from(bytes, "latin1").toString("hex")}` : textOf(bytes);
  return columns.map((name, at) => `${name} = ${shown(row[at] ?? "")}`).join(", ");
}
