/** Most of what gives a logged value its meaning is not in the binlog, so rows fit an outdated structure without any error. */
import { type ColumnDefinition, encodingOf, findColumn, type ServerFlavor, type TableDefinition } from "@skein/mysql";

/** The source's columns whose values would be read wrongly. An operator may have given a column a name of its own. */
export function misreadColumns(tracked: TableDefinition, source: TableDefinition, flavor: ServerFlavor): string[] {
  if (tracked.columns.length !== source.columns.length) return []; // its first row stops the task
  const isMisread = (own: ColumnDefinition, at: number) => {
    const { name, type } = tracked.columns[at] as ColumnDefinition;
    if ((findColumn(source.columns, name) ?? own) !== own) return true;
    if (type.name !== own.type.name) return false;
    if (type.members !== undefined) return hasOtherMembers(type.members, own.type.members ?? []);
    // MySQL logs signs and charsets.
    if (flavor === "mysql") return false;
    const [was, now] = [type, own.type].map(({ charset }) => (charset == null ? undefined : encodingOf(charset)));
    return (type.unsigned === true) !== (own.type.unsigned === true) || (was !== undefined && now !== undefined && was !== now);
  };
  return source.columns.filter(isMisread).map(({ name }) => name);
}

/** Servers print unusual members in their own ways, so only plain ones count as renamed. */
function hasOtherMembers(tracked: readonly string[], source: readonly string[]): boolean {
  return tracked.some((member, at) => {
    const now = source[at];
    return now !== member && (source.includes(member) || (now !== undefined && /^[\w-]+$/.test(member + now)));
  });
}
