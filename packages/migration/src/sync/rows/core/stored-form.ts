/** Some columns store another value than they are given, so a row is only found by what the target has made of it. */
import { type ColumnType, isBytesType, isExactNumberType, typeFacts, type Value } from "@skein/mysql";
import { isWideText, spaceOf } from "../../../target/core/converted-values.ts";
import { padsOtherwise } from "../../../target/core/type-room.ts";

/** Null if the type `there` stores the values of `own` as they are, or compares them as if it did. */
export function storedForm(own: ColumnType, there: ColumnType): ((value: Value) => Value) | null {
  const { family } = typeFacts[own.name];
  if (there.name === "float" && family !== "float")
    return (value) => (value === null || !Number.isFinite(Math.fround(Number(value))) ? value : Math.fround(Number(value)));
  if (family === "decimal" || family === "integer") return null;
  if (isWideText(own) && isExactNumberType(there.name) && family === "text")
    return (value) => (typeof value === "string" ? value.replaceAll("\0", "") : value);
  if (isBytesType(own.name) && there.name === "bit")
    return (value) => (typeof value === "string" ? BigInt(`0x0${Buffer.from(value, "latin1").toString("hex")}`) : value);
  if (!padsOtherwise(own, there)) return null;
  if (typeFacts[there.name].padding === "zeros")
    return (value) => (typeof value === "string" ? value.padEnd(there.length ?? 1, "\0") : value);
  if (family !== "text" && family !== "bytes") return null;
  const space = spaceOf(own);
  return (value) => (typeof value === "string" ? withoutTrailing(space, value) : value);
}

function withoutTrailing(space: string, text: string): string {
  let end = text.length;
  while (text.endsWith(space, end)) end -= space.length;
  return text.slice(0, end);
}
