/** The target repeats cascades by itself, which gives the source's result only if the joined tables' changes arrive in their order. */
import { foreignKeyRoles, isCascading } from "../../sync/core/foreign-key-roles.ts";
import { type Member, type TableRef, tableName } from "./group.ts";

/** The other tables whose changes must stay in order with those of `table`. `members`: all of one source. */
export function joinedByCascades(table: TableRef, members: readonly Member[]): Member[] {
  const links = members.flatMap((member) => {
    const { schema, structure, waiting } = member;
    const keys = [...structure.foreignKeys, ...(waiting?.request.kind === "alter" ? waiting.request.after.foreignKeys : [])];
    return keys.map((key) => ({
      tables: [tableName(member), tableName({ schema: key.referencedSchema ?? schema, table: key.referencedTable })] as const,
      cascades: isCascading([key.onDelete, key.onUpdate]),
    }));
  });
  const roles = foreignKeyRoles(links);
  const ordered = links.filter(({ tables }) => tables.some((name) => roles.get(name) === "cascades"));
  const joined = new Set([tableName(table)]);
  for (const name of joined) for (const { tables } of ordered) if (tables.includes(name)) for (const each of tables) joined.add(each);
  joined.delete(tableName(table));
  return members.filter((member) => joined.has(tableName(member)));
}
