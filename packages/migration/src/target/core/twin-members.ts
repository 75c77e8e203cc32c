/** Members of an ENUM or SET that a server may take for one another when it is given their names. */
import type { ColumnType } from "@skein/mysql";

/** In any collation. The Unicode ones take ß for ss, and the general ones for s. */
export function hasTwins(members: readonly string[]): boolean {
  const { compare } = new Intl.Collator("en", { sensitivity: "base" });
  const sorted = members.map((member) => member.normalize("NFD").replaceAll(/\p{M}/gu, "").replaceAll(/[sß]+/gi, "s")).sort(compare);
  return sorted.some((member, at) => at > 0 && compare(member, sorted[at - 1] as string) === 0);
}

/** In the column's own collation. */
export const confusesMembers = ({ members = [], collation }: ColumnType): boolean =>
  !/(?:_bin|_cs|binary)$/.test(collation ?? "") && hasTwins(members);
