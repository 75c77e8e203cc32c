/** Whether one column type holds the values of another. */
import { type ColumnType, typeFacts } from "@skein/mysql";

/** Whether the type `there` has room for every value of the type `own`. */
export function holdsAllValues(own: ColumnType, there: ColumnType): boolean {
  if (own.name === "json" && there.name === "longtext") return there.charset === "utf8mb4";
  const { family, rank } = typeFacts[own.name];
  const facts = typeFacts[there.name];
  if (own.name !== there.name && (family !== facts.family || rank === 0 || facts.rank < rank)) return false;
  const isAsLong = (there.length ?? 0) >= (own.length ?? 0) || own.name !== there.name;
  const isAsExact = (there.decimals ?? 0) >= (own.decimals ?? 0);
  switch (family) {
    case "integer":
      return own.unsigned === there.unsigned;
    case "decimal":
      return (
        isAsExact &&
        (there.length ?? 10) - (there.decimals ?? 0) >= (own.length ?? 10) - (own.decimals ?? 0) &&
        own.unsigned === there.unsigned
      );
    case "float":
      return own.decimals === there.decimals && own.length === there.length && own.unsigned === there.unsigned;
    case "text":
      return takesCharacters(own.charset, there.charset) && takesText(own, there);
    case "bytes":
      return bytesMax(own) <= bytesMax(there);
    case "fixedBytes":
    case "bit":
    case "vector":
      return isAsLong;
    case "temporal":
      return isAsExact;
    case "members":
      return takesCharacters(own.charset, there.charset) && (own.members ?? []).every((member, index) => member === there.members?.[index]);
    case "json":
    case "geometry":
    case "xml":
      return true;
  }
}

/** Whether the padding of `there` changes values of `own` that it has room for: a CHAR drops trailing spaces, a BINARY appends zeros. */
export function padsOtherwise(own: ColumnType, there: ColumnType): boolean {
  const { padding } = typeFacts[there.name];
  return padding !== undefined && (own.name !== there.name || (padding === "zeros" && own.length !== there.length));
}

/** VARCHAR counts characters, TEXT bytes; another charset may need more of them for the same characters. */
export function takesText(own: ColumnType, there: ColumnType): boolean {
  const charactersMax = own.length ?? bytesMax(own);
  if (typeFacts[there.name].bytesMax === undefined) return charactersMax <= (there.length ?? 1);
  const isSameCharset = (own.charset === undefined || own.charset === there.charset) && typeFacts[own.name].bytesMax !== undefined;
  return (isSameCharset ? bytesMax(own) : charactersMax * (characterBytes[there.charset ?? "binary"] ?? 4)) <= bytesMax(there);
}

/** Maximum bytes per character, where fewer than 4. */
const characterBytes: Readonly<Record<string, number>> = {
  binary: 1,
  ascii: 1,
  latin1: 1,
  latin2: 1,
  cp1250: 1,
  cp1251: 1,
  utf8mb3: 3,
  utf8: 3,
  ucs2: 2,
  gbk: 2,
};

function bytesMax({ name, length }: ColumnType): number {
  return typeFacts[name].bytesMax ?? length ?? 1;
}

/** An unknown charset does not count as different. */
function takesCharacters(from: string | null | undefined, to: string | null | undefined): boolean {
  return from === undefined || (from ?? "binary") === (to ?? "binary") || to === "utf8mb4";
}
