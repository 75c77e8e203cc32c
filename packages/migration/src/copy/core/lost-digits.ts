/** Values that a narrower column of the target would round or trim without an error: servers only note it, also in strict mode. */

import {
  type ByteString,
  type ColumnDefinition,
  type ColumnType,
  isRowEnd,
  isTextType,
  quoteIdentifier,
  type TableDefinition,
  type TypeName,
  typeFacts,
} from "@skein/mysql";
import { cutsWhiteSpace, floatDigits, plainInteger, replacesNull } from "../../target/core/converted-values.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { shortTimestampEndSeconds } from "../../target/core/strictness.ts";

export interface LostDigits {
  readonly column: string;
  /** True for rows whose value would change in the target, in a session of any time zone. */
  readonly condition: ByteString;
}

const isWhole = ({ name }: ColumnType) => typeFacts[name].family === "integer";
const isFloat = (name: TypeName) => typeFacts[name].family === "float";
const hasClock = (name: TypeName) => typeFacts[name].hasClock === true;

/** `hasShorterTimestamps`: the target's TIMESTAMP ends in 2038, and the source's does not. */
export function lostDigits(source: TableDefinition, target: TableDefinition, hasShorterTimestamps = false): LostDigits[] {
  const there = new Map(target.columns.map((column) => [column.name.toLowerCase(), column]));
  return source.columns.flatMap((column) => {
    const to = there.get(column.name.toLowerCase());
    if (to === undefined || to.generated !== undefined) return [];
    const name = quoteIdentifier(bytesOf(column.name));
    const mayOverflow = hasShorterTimestamps && column.type.name === "timestamp" && to.type.name === "timestamp" && !isRowEnd(column);
    const conditions = [
      conditionFor(name, column, to),
      ...floatConditions(name, column, to),
      mayOverflow ? `UNIX_TIMESTAMP(${name}) >= ${shortTimestampEndSeconds}` : null,
    ];
    if (column.nullable && replacesNull(column, to)) conditions.push(`${name} IS NULL`);
    return conditions.flatMap((condition) => (condition === null ? [] : [{ column: column.name, condition }]));
  });
}

function conditionFor(name: ByteString, { type: from }: ColumnDefinition, { type: to }: ColumnDefinition): ByteString | null {
  if (from.name === "decimal" || isFloat(from.name)) {
    const kept = isWhole(to) ? 0 : to.name === "decimal" ? (to.decimals ?? 0) : null;
    if (kept !== null) return isFloat(from.name) || (from.decimals ?? 0) > kept ? `${name} <> ROUND(${name}, ${kept})` : null;
    return from.name === "double" && to.name === "float" ? exceedsFloat(name) : null;
  }
  if (isTextType(from.name) && isWhole(to)) return `CONVERT(${name} USING utf8mb4) NOT REGEXP _utf8mb4'${plainInteger.source}'`;
  if (cutsWhiteSpace(from, to))
    return `CHAR_LENGTH(${name}) > ${to.length ?? 0} AND ASCII(CONVERT(RIGHT(${name}, 1) USING utf8mb4)) IN (9, 10, 11, 12, 13, 32)`;
  if (!hasClock(from.name)) return null;
  if (to.name === "date") return from.name === "timestamp" ? `UNIX_TIMESTAMP(${name}) % 86400 <> 0` : `TIME(${name}) <> 0`;
  const [own, kept] = [from.decimals ?? 0, to.decimals ?? 0];
  return hasClock(to.name) && own > kept ? `MICROSECOND(${name}) % ${10 ** (6 - kept)} <> 0` : null;
}

/** Not every source has `CAST(… AS FLOAT)`. Multiplying by 2^29 + 1 and taking the excess away again leaves a FLOAT's 24 bits. */
function exceedsFloat(name: ByteString): ByteString {
  const scaled = `${name} * 536870913e0`;
  return `IF(ABS(${name}) BETWEEN 1.2e-38 AND 3.4e38, ${scaled} - (${scaled} - ${name}) <> ${name}, ${name} <> 0)`;
}

function floatConditions(name: ByteString, { type: from }: ColumnDefinition, { type: to }: ColumnDefinition): ByteString[] {
  if (!isFloat(to.name)) return [];
  const conditions: ByteString[] = [];
  const number = from.name === "bit" ? `CAST(${name} AS UNSIGNED)` : name;
  if (from.name === "decimal" || from.name === "bit" || isWhole(from))
    conditions.push(`LENGTH(TRIM('0' FROM REPLACE(REPLACE(${number}, '-', ''), '.', ''))) > ${floatDigits(to)}`);
  if (to.decimals !== undefined && to.decimals < (from.decimals ?? Infinity)) conditions.push(`${name} <> ROUND(${name}, ${to.decimals})`);
  return conditions;
}
