import { collationNamed, collationOfCharset, type SqlError } from "@skein/expression";
import { ddlErrors } from "../errors.ts";

export const nameCharactersMax = 64;

export function checkName(name: string, incorrect: (name: string) => SqlError): void {
  if (name.length > nameCharactersMax) throw ddlErrors.nameTooLong(name);
  if (name === "" || name.endsWith(" ") || name.includes("\0")) throw incorrect(name);
}

export function checkDistinct(names: readonly string[], duplicate: (name: string) => SqlError): void {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name.toLowerCase())) throw duplicate(name);
    seen.add(name.toLowerCase());
  }
}

/** The collation that CHARACTER SET and COLLATE clauses choose, if they choose one. */
export function chosenCollation(given: {
  readonly charset?: string | undefined;
  readonly collation?: string | undefined;
}): string | undefined {
  const standard = given.charset === undefined || given.charset === "default" ? undefined : collationOfCharset(given.charset);
  if (given.collation === undefined || given.collation === "default") return standard?.name;
  const collation = collationNamed(given.collation);
  if (standard !== undefined && standard.charset !== collation.charset) throw ddlErrors.collationMismatch(collation.name, standard.charset);
  return collation.name;
}
