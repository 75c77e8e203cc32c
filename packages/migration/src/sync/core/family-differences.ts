/** Column changes for which MySQL and MariaDB give existing rows different values. */
import type { AlterTable, ByteString, TableDefinition } from "@skein/mysql";
import { nameLiteral, textLiteral } from "../../target/core/meta-tables.ts";

interface FamilyDifference {
  /** Matches the rows that would differ. */
  readonly condition: ByteString;
  readonly problem: string;
}

export function familyDifference(change: AlterTable["changes"][number], table: TableDefinition | undefined): FamilyDifference | null {
  if (change.kind !== "addColumn" && change.kind !== "modifyColumn" && change.kind !== "changeColumn") return null;
  const { column } = change;
  const name = change.kind === "changeColumn" ? change.from : column.name;
  const old = table?.columns.find((one) => one.name.toLowerCase() === name.toLowerCase());
  if (change.kind === "addColumn") {
    const hasValue = column.nullable !== false || column.defaultSql !== undefined || column.generated !== undefined;
    if (old !== undefined || column.type.name !== "json" || hasValue) return null;
    return { condition: "TRUE", problem: `MySQL fills the new column ${name} with JSON null, and MariaDB with an empty string` };
  }
  if (old === undefined) return null;
  // MariaDB converts '12.5' to 12, MySQL to 13.
  if (/char$|text$/.test(old.type.name) && column.type.name.endsWith("int")) {
    return {
      condition: `${nameLiteral(old.name)} NOT REGEXP ${textLiteral("^-?[0-9]+$")}`,
      problem: `non-integer strings in ${old.name} would be converted differently than in the source`,
    };
  }
  if (/int$|^(?:decimal|float|double|year|bit)$/.test(old.type.name) && column.type.members?.some((member) => /^-?[\d.]+$/.test(member))) {
    return {
      condition: `${nameLiteral(old.name)} IS NOT NULL`,
      problem: `MySQL and MariaDB disagree on whether a number in ${old.name} is a member's name or its position`,
    };
  }
  return null;
}
