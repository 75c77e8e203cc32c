/** Most of what gives a logged value its meaning is not in the binlog, so rows fit an outdated structure without any error. */
import { type ColumnDefinition, findColumn, type ServerFlavor, type TableDefinition } from "@skein/mysql";

/** The source's columns whose values would be read wrongly. An operator may have given a column a name of its own. */
export function misreadColumns(tracked: TableDefinition, source: TableDefinition, flavor: ServerFlavor): string[] {
  if (tracked.columns.length !== source.columns.length) return []; // its first row stops the task
  const isMisread = (own: ColumnDefinition, at: number) => {
    const { name, type } = tracked.columns[at] as ColumnDefinition;
    if ((findColumn(source.columns, name) ?? own) !== own) return true;
    if (type.name !== own.type.name) return false;
    // Servers print unusual members in their own ways.
    if (type.members !== undefined)
      return type.members.some((member, number) => own.type.members?.includes(member) === true && own.type.members[number] !== member);
    // MySQL logs signs and charsets.
    if (flavor === "mysql") return false;
    const [was, now] = [type, own.type].map(({ charset }) => charset?.replace(/^utf8(?:mb.)?$/, "utf8"));
    return (type.unsigned === true) !== (own.type.unsigned === true) || (was !== undefined && now !== undefined && was !== now);
  };
  return source.columns.filter(isMisread).map(({ name }) => name);
}
