/** The option AUTO_INCREMENT = n of a statement. */
import type { AlterChange, AlterTable, DdlStatement } from "@skein/mysql";

const isCounter = ({ name, value }: { readonly name: string; readonly value: string }) => name === "AUTO_INCREMENT" && /^\d/.test(value);

/** Servers take the last one, and ignore a fraction and an exponent. */
export function counterIn(statement: Extract<DdlStatement, { readonly kind: "createTable" | "alterTable" }>): bigint | undefined {
  const options =
    statement.kind === "createTable" ? statement.options : statement.changes.flatMap((one) => (one.kind === "options" ? one.options : []));
  const found = options.findLast(isCounter);
  return found && BigInt(found.value.replace(/\D.*/, ""));
}

export function withCounter(alter: AlterTable, next: bigint): AlterTable {
  const changes = alter.changes.map((change) =>
    change.kind === "options"
      ? { ...change, options: change.options.map((option) => (isCounter(option) ? { ...option, value: String(next) } : option)) }
      : change,
  );
  return { ...alter, changes };
}

/** Each shard may set a counter of its own in a statement that is otherwise the same for all. */
export function withoutCounter(statement: DdlStatement): DdlStatement {
  if (statement.kind !== "alterTable") return statement;
  const changes = statement.changes.flatMap((change): AlterChange[] => {
    if (change.kind !== "options") return [change];
    const options = change.options.filter((option) => !isCounter(option));
    return options.length === 0 ? [] : [{ ...change, options }];
  });
  return changes.length === 0 ? statement : { ...statement, changes };
}
