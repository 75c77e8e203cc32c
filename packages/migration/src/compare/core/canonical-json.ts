/** One spelling per JSON document, for comparing text with a JSON column. Numbers keep every digit. */
import { isRecord } from "@skein/base";
import type { ByteString } from "@skein/mysql";
import { bytesOf, textOf } from "../../target/core/meta-tables.ts";

/** Text that is not JSON stays as it is, so it equals no document. */
export function canonicalJson(bytes: ByteString): ByteString {
  const text = textOf(bytes);
  if (bytesOf(text) !== bytes) return bytes;
  try {
    return bytesOf(JSON.parse(text, spell) as string);
  } catch {
    return bytes;
  }
}

/** The parser works from the inside out, so members and items are already text. */
function spell(_name: string, value: unknown, context?: { readonly source?: string }): string {
  if (typeof value === "number") return spellNumber(context?.source ?? String(value));
  if (Array.isArray(value)) return `[${value.join(",")}]`;
  if (!isRecord(value)) return JSON.stringify(value);
  const members = Object.entries(value).map(([name, member]) => `${JSON.stringify(name)}:${String(member)}`);
  return `{${members.toSorted().join(",")}}`;
}

function spellNumber(source: string): string {
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = /^(-?)(\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(source) ?? [];
  const all = (whole + fraction).replace(/^0+/, "");
  const digits = all.replace(/0+$/, "");
  return digits === "" ? "0" : `${sign}${digits}e${BigInt(exponent) + BigInt(all.length - digits.length - fraction.length)}`;
}
