/** Describes a listing column by column: its name, its type, and how to get its value from an item. */
import { encodeUtf8, type Row, type SqlType, stringType, timestampType, toInteger, unsignedType, type Value } from "@skein/expression";
import type { ResultColumn, RowsResult } from "../context/result.ts";

export interface Field<T> {
  readonly type: SqlType;
  readonly read: (item: T) => Value;
}

export type Fields<T> = Readonly<Record<string, Field<T>>>;

export interface Listing extends RowsResult {
  readonly batches: readonly [readonly Row[]];
}

/** A constant, or a function of the item. Undefined is NULL. */
type Source<T, V> = V | undefined | ((item: T) => V | undefined);

function field<T, V extends string | number | bigint>(type: SqlType, source: Source<T, V>, encode: (value: V) => Value): Field<T> {
  const read = (item: T) => {
    const value = typeof source === "function" ? source(item) : source;
    return value === undefined ? null : encode(value);
  };
  return { type, read };
}

const textType = stringType(4096);

export const text = <T>(source?: Source<T, string>): Field<T> => field(textType, source, encodeUtf8);
export const integer = <T>(source?: Source<T, number | bigint>): Field<T> =>
  field(unsignedType, source, (value) => toInteger(BigInt(value)));
export const yesOrNo = <T>(test: (item: T) => boolean): Field<T> => text((item) => (test(item) ? "YES" : "NO"));
/** From Unix milliseconds. */
export const time = <T>(source?: Source<T, number>): Field<T> =>
  field(timestampType(), source, (ms) => new Date(ms).toISOString().slice(0, 19).replace("T", " "));

export function columnsOf<T>(fields: Fields<T>): ResultColumn[] {
  return Object.entries(fields).map(([name, { type }]) => ({ name, type }));
}

export function listing<T>(items: readonly T[], fields: Fields<NoInfer<T>>): Listing {
  const all = Object.values(fields);
  return { kind: "rows", columns: columnsOf(fields), batches: [items.map((item) => all.map(({ read }) => read(item)))] };
}

/** The columns, separated by white space, of a listing of things that this server does not have. */
export function emptyFields(names: string): Fields<unknown> {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, text()]));
}
