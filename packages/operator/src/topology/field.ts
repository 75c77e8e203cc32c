/** The kinds of fields that `fields.ts` is made of. */
import { type Given, previewValue, takeBoolean, takeInteger, takeText, takeWord, ValueRefusal } from "@skein/base";

export interface Field {
  readonly about: string;
  readonly shape: Shape;
  readonly default?: string | number;
  readonly isRequired?: boolean;
  /** `edit-config` may change it. */
  readonly isEditable?: boolean;
  /** The instance listens on it. */
  readonly isPort?: boolean;
  /** Kept by the operator or without effect, and so left out of templates. */
  readonly isHidden?: boolean;
}

export type Fields = Readonly<Record<string, Field>>;

export type Shape =
  | { readonly kind: "scalar"; readonly take: (given: Given) => unknown; readonly format?: Format | undefined }
  | { readonly kind: "record"; readonly fields: Fields }
  | { readonly kind: "list"; readonly item: Shape }
  /** Any keys, with values that another program interprets. */
  | { readonly kind: "table"; readonly holdsTexts?: boolean }
  | { readonly kind: "any" };

export interface Format {
  readonly pattern: RegExp;
  /** Completes "… is not". */
  readonly expected: string;
}

/** Unit files and INI files cannot hold a line break. */
export function takeLine(given: Given): string {
  const line = takeText(given);
  if (/\p{Cc}/u.test(line)) throw new ValueRefusal(`${previewValue(line)} contains a line break or another control character`);
  return line;
}

/** Templates and JSON generators often put numbers in quotes. */
function unquoted(given: Given): Given {
  const { value } = given;
  return typeof value === "string" && /^\s*[-+]?\d+\s*$/.test(value) ? { value: Number(value), typed: value.trim() } : given;
}

export const text = (about: string, format?: Format): Field => ({ about, shape: { kind: "scalar", take: takeLine, format } });
export const flag = (about: string): Field => ({ about, shape: { kind: "scalar", take: takeBoolean } });
export const integer = (about: string): Field => ({ about, shape: { kind: "scalar", take: (given) => takeInteger(unquoted(given)) } });
export const table = (about: string): Field => ({ about, shape: { kind: "table" }, isEditable: true });
export const textTable = (about: string): Field => ({ about, shape: { kind: "table", holdsTexts: true }, isEditable: true });
export const anything = (about: string): Field => ({ about, shape: { kind: "any" }, isEditable: true });
export const record = (about: string, fields: Fields): Field => ({ about, shape: { kind: "record", fields } });
export const listOf = ({ about, shape }: Field): Field => ({ about, shape: { kind: "list", item: shape } });

export function word(about: string, words: readonly string[], also: Readonly<Record<string, string>> = {}): Field {
  return { about: `${about}: ${words.join(", ")}`, shape: { kind: "scalar", take: (given) => takeWord(given, { words, also }) } };
}

/** 0 selects the default. */
export function port(about: string): Field {
  const take = (given: Given) => (unquoted(given).value === 0 ? undefined : takeInteger(unquoted(given), { min: 1, max: 65_535 }));
  return { about, shape: { kind: "scalar", take } };
}

export const listener = (number: number, about = "Port"): Field => ({ ...port(about), default: number, isPort: true });
export const withDefault = (value: string | number, field: Field): Field => ({ ...field, default: value });
export const required = (field: Field): Field => ({ ...field, isRequired: true });
export const editable = (field: Field): Field => ({ ...field, isEditable: true });
export const hidden = (field: Field): Field => ({ ...field, isHidden: true });
