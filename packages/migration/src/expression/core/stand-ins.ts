/** Logged values as SQL, so that a server can evaluate a filter on rows that it may no longer have. */
import { type ColumnType, decodeText, typeFacts, type Value, withoutJsonMarks } from "@skein/mysql";
import { memberText } from "../../target/core/member-text.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { LocalTime } from "./local-time.ts";

type Logged = NonNullable<Value>;

/** CAST cannot make an ENUM, a YEAR or a TIMESTAMP, so the nearest type that it can make stands in. */
export interface StandIn {
  readonly type: ColumnType;
  /** As it would be logged in a column of that type. */
  readonly convert: (value: Logged) => Logged;
  /** Both take a converted value. */
  readonly sql: (value: Value) => string;
  readonly show: (value: Logged) => string;
}

const bufferOf = (value: Logged) => Buffer.from(String(value), "latin1");

export function standInFor(type: ColumnType, localTime: LocalTime, isMariadb: boolean): StandIn {
  const { name, length = 10, decimals = 0 } = type;
  switch (typeFacts[name].family) {
    case "integer":
    case "bit": {
      const unsigned = type.unsigned === true || name === "bit";
      return cast({ name: "bigint", unsigned }, unsigned ? "UNSIGNED" : "SIGNED");
    }
    case "decimal":
      return cast({ name, length, decimals }, `DECIMAL(${length},${decimals})`);
    case "float":
      return {
        type: { name: "double" },
        convert: name === "float" ? (value) => Math.fround(Number(value)) : Number,
        sql: (value) => (value === null ? "NULL+0e0" : Number(value).toExponential()),
        show: String,
      };
    case "temporal":
      if (name !== "timestamp") return cast(type, name === "date" ? name : `${name}(${decimals})`);
      return { ...cast({ name: "datetime", decimals }, `DATETIME(${decimals})`), convert: (value) => localTime(String(value)) };
    case "text":
      return text(type, type.charset ?? "utf8mb4", isMariadb);
    case "members": {
      const own = type.charset?.startsWith("utf8") === true ? type : { charset: "utf8mb4", collation: "utf8mb4_general_ci" };
      return {
        ...text({ name: "text", charset: own.charset ?? null, collation: own.collation ?? null }, "utf8mb4", isMariadb),
        convert: (value) => (typeof value === "string" ? value : bytesOf(memberText(type, BigInt(value)))),
      };
    }
    case "json":
      return isMariadb ? text(type, "utf8mb4", isMariadb) : { ...cast(type, "JSON"), convert: (value) => withoutJsonMarks(String(value)) };
    case "bytes":
    case "fixedBytes":
    case "geometry":
    case "vector":
    case "xml":
      return { ...cast(type, "BINARY", "binary"), show: (value) => `0x${bufferOf(value).toString("hex")}` };
  }
}

function cast(type: ColumnType, to: string, charset = "utf8mb4"): StandIn {
  return {
    type,
    convert: (value) => value,
    sql: (value) => `CAST(${value === null ? "NULL" : `_${charset} x'${bufferOf(value).toString("hex")}'`} AS ${to})`,
    show: (value) => decodeText(bufferOf(value), charset),
  };
}

/** A bare COLLATE would outrank binary strings and clash with other collations, which a column's does not. */
function text(type: ColumnType, loggedCharset: string, isMariadb: boolean): StandIn {
  const to = `CHAR CHARACTER SET ${type.charset ?? loggedCharset}`;
  const collate = type.collation == null ? "" : ` COLLATE '${type.collation}'`;
  if (isMariadb) return cast(type, to + collate, loggedCharset);
  // MySQL's CAST takes no collation, but that of a variable ranks like a column's.
  const plain = cast(type, to, loggedCharset);
  return { ...plain, sql: (value) => `(@skein_text := ${plain.sql(value)}${collate})` };
}
