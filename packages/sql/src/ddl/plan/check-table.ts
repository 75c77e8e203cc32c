/** The rules that every table obeys, however it came about. */

import { collationNamed, decodeUtf8 } from "@skein/expression";
import { type IndexDefinition, typeFacts } from "@skein/mysql";
import { type Column, type Index, type IndexPart, publicKeys, sameName, type Table } from "../../catalog/table.ts";
import { writeErrors } from "../../write/errors.ts";
import { ddlErrors } from "../errors.ts";
import { checkDistinct, checkName } from "./names.ts";

const keyPartsMax = 16;
export const keyBytesMax = 3072;
const varcharBytesMax = 65_535;
const charLengthMax = 255;
const bitsMax = 64;

export function checkTable(table: Table): void {
  checkName(table.name, ddlErrors.badTableName);
  if (table.columns.every((column) => column.invisible)) throw ddlErrors.noVisibleColumn();
  for (const column of table.columns) {
    checkName(column.name, ddlErrors.badColumnName);
    checkLength(column);
    checkMembers(column);
  }
  for (const index of table.definition.indexes) checkKeyName(index);
  checkDistinct(
    table.indexes.map(({ name }) => name),
    ddlErrors.duplicateKeyName,
  );
  for (const index of publicKeys(table)) checkKey(index);
  for (const index of publicKeys(table)) if (index.name === "PRIMARY") checkPrimaryKey(index);
  checkAutoIncrement(table);
}

function checkLength({ name, type }: Column): void {
  if (type.name === "bit" && (type.length < 1 || type.length > bitsMax)) throw ddlErrors.widthOutOfRange(name, bitsMax);
  if ((type.zerofill ?? 0) > charLengthMax) throw ddlErrors.widthOutOfRange(name, charLengthMax);
  if ((type.name === "char" || type.name === "binary") && type.length > charLengthMax) throw ddlErrors.columnTooLong(name, charLengthMax);
  const lengthMax = Math.floor(varcharBytesMax / collationNamed(type.collation).bytesMax);
  if ((type.name === "varchar" || type.name === "varbinary") && type.length > lengthMax) throw ddlErrors.columnTooLong(name, lengthMax);
}

function checkMembers({ name, type }: Column): void {
  const collation = collationNamed(type.collation);
  const seen = new Set<string>();
  for (const member of type.members ?? []) {
    if (seen.has(collation.key(member))) throw ddlErrors.duplicateMember(name, decodeUtf8(member));
    if (type.name === "set" && member.includes(",")) throw ddlErrors.commaInMember(decodeUtf8(member));
    seen.add(collation.key(member));
  }
  if (type.name === "set" && seen.size > bitsMax) throw ddlErrors.tooManyMembers(name);
}

function checkKeyName({ kind, name }: IndexDefinition): void {
  checkName(name, ddlErrors.badIndexName);
  if (kind === "primary" ? name !== "PRIMARY" : sameName(name, "PRIMARY")) throw ddlErrors.badIndexName("PRIMARY");
}

function checkKey({ parts }: Index): void {
  if (parts.length > keyPartsMax) throw ddlErrors.tooManyKeyParts(keyPartsMax);
  checkDistinct(
    parts.map(({ column }) => column.name),
    ddlErrors.duplicateColumn,
  );
  for (const { column, prefixLength } of parts) {
    if (column.type.kind === "json") throw ddlErrors.jsonKey(column.name);
    const isLarge = column.type.name !== "null" && typeFacts[column.type.name].bytesMax !== undefined;
    if (isLarge && prefixLength === undefined) throw ddlErrors.keyWithoutLength(column.name);
  }
  if (parts.reduce((sum, part) => sum + stringBytes(part), 0) > keyBytesMax) throw ddlErrors.keyTooLong(keyBytesMax);
}

function stringBytes({ column: { type }, prefixLength }: IndexPart): number {
  return type.kind === "string" ? (prefixLength ?? type.length) * collationNamed(type.collation).bytesMax : 0;
}

function checkPrimaryKey({ parts, invisible }: Index): void {
  if (invisible) throw ddlErrors.invisiblePrimaryKey();
  for (const { column } of parts) {
    if (column.generated?.stored === false) throw ddlErrors.generatedMisuse("Defining a virtual generated column as primary key");
  }
}

function checkAutoIncrement(table: Table): void {
  const [column, second] = table.columns.filter(({ autoIncrement }) => autoIncrement);
  if (column === undefined) return;
  if (!column.type.name.endsWith("int")) throw ddlErrors.badSpecifier(column.name);
  if (column.defaultSql !== undefined) throw writeErrors.invalidDefault(column.name);
  if (second !== undefined || !publicKeys(table).some(({ parts }) => parts[0]?.column === column)) throw ddlErrors.badAutoIncrement();
}
