/** Listings of what the server offers: character sets, collations and the storage engine. */
import { type Collation, collations } from "@skein/expression";
import { type Fields, integer, text } from "./fields.ts";

/** Each character set is represented by its default collation. */
export const charsets = collations.filter(({ isDefault }) => isDefault);

export const charsetFields = {
  CHARACTER_SET_NAME: text(({ charset }) => charset),
  DEFAULT_COLLATE_NAME: text(({ name }) => name),
  DESCRIPTION: text(({ charset }) => (charset.startsWith("utf8") ? "UTF-8 Unicode" : charset)),
  MAXLEN: integer(({ bytesMax }) => bytesMax),
} satisfies Fields<Collation>;

export const showCharsetFields: Fields<Collation> = {
  Charset: charsetFields.CHARACTER_SET_NAME,
  Description: charsetFields.DESCRIPTION,
  "Default collation": charsetFields.DEFAULT_COLLATE_NAME,
  Maxlen: charsetFields.MAXLEN,
};

export const applicabilityFields = {
  COLLATION_NAME: text(({ name }) => name),
  CHARACTER_SET_NAME: charsetFields.CHARACTER_SET_NAME,
} satisfies Fields<Collation>;

export const collationFields = {
  ...applicabilityFields,
  ID: integer(({ id }) => id),
  IS_DEFAULT: text(({ isDefault }) => (isDefault ? "Yes" : "")),
  IS_COMPILED: text("Yes"),
  SORTLEN: integer(1),
  PAD_ATTRIBUTE: text(({ padSpace }) => (padSpace ? "PAD SPACE" : "NO PAD")),
} satisfies Fields<Collation>;

export const showCollationFields: Fields<Collation> = {
  Collation: collationFields.COLLATION_NAME,
  Charset: collationFields.CHARACTER_SET_NAME,
  Id: collationFields.ID,
  Default: collationFields.IS_DEFAULT,
  Compiled: collationFields.IS_COMPILED,
  Sortlen: collationFields.SORTLEN,
  Pad_attribute: collationFields.PAD_ATTRIBUTE,
};

/** Tools take this name to mean that tables are transactional. */
export const engines = ["InnoDB"];

export const showEngineFields: Fields<string> = {
  Engine: text((name) => name),
  Support: text("DEFAULT"),
  Comment: text("Skein's transactional store"),
  Transactions: text("YES"),
  XA: text("NO"),
  Savepoints: text("YES"),
};

export const engineFields = Object.fromEntries(Object.entries(showEngineFields).map(([name, field]) => [name.toUpperCase(), field]));
