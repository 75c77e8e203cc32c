/**
 * The properties of column types, one row per type. Code that handles values switches on the family, so a new family
 * does not compile until every switch covers it.
 */
export type TypeFamily =
  | "integer"
  | "decimal"
  | "float"
  | "bit"
  | "temporal"
  /** Characters in the column's charset. */
  | "text"
  | "bytes"
  /** Fixed-length bytes. The log omits trailing zeros. */
  | "fixedBytes"
  | "members"
  | "json"
  | "geometry"
  | "vector"
  | "xml";

export interface TypeFacts {
  readonly family: TypeFamily;
  /** Within a family a type holds all that one of a lower or the same rank holds, lengths aside. Types of rank 0 stand alone. */
  readonly rank: number;
  /** Synonyms accepted in statements. */
  readonly synonyms?: readonly string[];
  /** For types whose length is fixed by the type instead of the column. */
  readonly bytesMax?: number;
  /** What SHOW CREATE TABLE prints as the length of a column that was given none: signed, unsigned. */
  readonly displayWidths?: readonly [signed: number, unsigned: number];
  /** What a text type becomes under CHARACTER SET binary. */
  readonly binaryForm?: "binary" | "varbinary" | "tinyblob" | "blob" | "mediumblob" | "longblob";
  /** For MariaDB-only types: the type that holds their text in MySQL and TiDB. */
  readonly textForm?: { readonly name: "char" | "varchar" | "longtext"; readonly length?: number };
}

const geometry = { family: "geometry", rank: 0 } as const;

const table = {
  tinyint: { family: "integer", rank: 1, displayWidths: [4, 3], synonyms: ["INT1"] },
  smallint: { family: "integer", rank: 2, displayWidths: [6, 5], synonyms: ["INT2"] },
  mediumint: { family: "integer", rank: 3, displayWidths: [9, 8], synonyms: ["INT3", "MIDDLEINT"] },
  int: { family: "integer", rank: 4, displayWidths: [11, 10], synonyms: ["INT4", "INTEGER"] },
  bigint: { family: "integer", rank: 5, displayWidths: [20, 20], synonyms: ["INT8"] },
  year: { family: "integer", rank: 0 },
  decimal: { family: "decimal", rank: 1, synonyms: ["DEC", "NUMERIC", "FIXED", "NUMBER"] },
  float: { family: "float", rank: 1, synonyms: ["FLOAT4"] },
  double: { family: "float", rank: 2, synonyms: ["FLOAT8"] },
  bit: { family: "bit", rank: 1 },
  date: { family: "temporal", rank: 0 },
  time: { family: "temporal", rank: 0 },
  datetime: { family: "temporal", rank: 0 },
  timestamp: { family: "temporal", rank: 0 },
  char: { family: "text", rank: 0, binaryForm: "binary", synonyms: ["CHARACTER", "NCHAR"] },
  varchar: { family: "text", rank: 1, binaryForm: "varbinary", synonyms: ["VARCHAR2", "VARCHARACTER", "NVARCHAR"] },
  tinytext: { family: "text", rank: 1, bytesMax: 255, binaryForm: "tinyblob" },
  text: { family: "text", rank: 2, bytesMax: 65_535, binaryForm: "blob" },
  mediumtext: { family: "text", rank: 3, bytesMax: 16_777_215, binaryForm: "mediumblob" },
  longtext: { family: "text", rank: 4, bytesMax: 4_294_967_295, binaryForm: "longblob", synonyms: ["CLOB"] },
  binary: { family: "fixedBytes", rank: 0 },
  varbinary: { family: "bytes", rank: 1, synonyms: ["RAW"] },
  tinyblob: { family: "bytes", rank: 1, bytesMax: 255 },
  blob: { family: "bytes", rank: 2, bytesMax: 65_535 },
  mediumblob: { family: "bytes", rank: 3, bytesMax: 16_777_215 },
  longblob: { family: "bytes", rank: 4, bytesMax: 4_294_967_295 },
  enum: { family: "members", rank: 0 },
  set: { family: "members", rank: 0 },
  json: { family: "json", rank: 0 },
  geometry,
  point: geometry,
  linestring: geometry,
  polygon: geometry,
  multipoint: geometry,
  multilinestring: geometry,
  multipolygon: geometry,
  geometrycollection: { ...geometry, synonyms: ["GEOMCOLLECTION"] },
  uuid: { family: "fixedBytes", rank: 0, textForm: { name: "char", length: 36 } },
  inet4: { family: "fixedBytes", rank: 0, textForm: { name: "varchar", length: 15 } },
  inet6: { family: "fixedBytes", rank: 0, textForm: { name: "varchar", length: 39 } },
  vector: { family: "vector", rank: 0 },
  xmltype: { family: "xml", rank: 0, textForm: { name: "longtext" } },
} as const satisfies Readonly<Record<string, TypeFacts>>;

/** Base types after synonyms are resolved (`INTEGER` → int, `NUMERIC` → decimal, `BOOL` → tinyint(1), `SERIAL` → bigint unsigned …). */
export type TypeName = keyof typeof table;

export const typeFacts: Readonly<Record<TypeName, TypeFacts>> = table;

/** Whether the type has a charset of its own. */
export function isStringType(name: TypeName): boolean {
  const { family } = typeFacts[name];
  return family === "text" || family === "members";
}
