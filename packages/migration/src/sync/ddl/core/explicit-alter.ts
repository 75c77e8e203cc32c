/** Spells out the parts of an ALTER that the source inferred, because another server may infer something else. */
import {
  type AlterTable,
  type ColumnDefinition,
  type ColumnSpec,
  canonicalCharset,
  type DdlStatement,
  generatedKeyOf,
  type IndexDefinition,
  ignoresForeignKeys,
  isForeignKeyIndex,
  isKeptAsBlob,
  isSameCondition,
  sameName,
  type TableDefinition,
  type TableOption,
} from "@skein/mysql";

type Change = AlterTable["changes"][number];
type ColumnChange = Extract<Change, { readonly column: ColumnSpec }>;

export interface AlteredTable {
  /** The source's table before and after the statement. */
  readonly before: TableDefinition;
  readonly after: TableDefinition;
  readonly target: TableDefinition;
}

export function explicitAlter(alter: AlterTable, table: AlteredTable): AlterTable {
  const changes = withCollations(alter.changes, table.after).flatMap((change): Change[] => {
    if (change.kind === "addForeignKey" && ignoresForeignKeys(table.after)) return implicitIndex(change.foreignKey.columns, table);
    if (change.kind === "addForeignKey") return withOneName(change, alter, table);
    if (!("column" in change)) return [withTargetName(change, table)];
    const { references, ...spec } = change.column;
    const explicit = { ...change, ...explicitPosition(change, table), column: explicitColumn(spec, table) };
    if (references === undefined || !createdForeignKey(spec.name, alter, table)) return [explicit];
    return [explicit, { kind: "addForeignKey", foreignKey: { columns: [spec.name], references } }];
  });
  return {
    ...alter,
    changes: [...supersededIndexes(alter, table), ...changes.map((change) => withReferencedColumns(change, table.after))],
  };
}

/** In MySQL, FIRST means after a generated key. */
function explicitPosition({ column, position }: ColumnChange, { before, after }: AlteredTable): Pick<ColumnChange, "position"> {
  const key = generatedKeyOf(before)?.name;
  const staysFirst = key !== undefined && after.columns[0]?.name === key && !sameName(column.name, key);
  return position?.kind === "first" && staysFirst ? { position: { kind: "after", column: key } } : {};
}

/** Each family has its own rule for REFERENCES without columns. */
function withReferencedColumns(change: Change, after: TableDefinition): Change {
  if (change.kind !== "addForeignKey" || change.foreignKey.references.columns.length > 0) return change;
  const { foreignKey } = change;
  const made = after.foreignKeys.findLast(({ columns }) => sameName(columns.join(), foreignKey.columns.join()));
  return { ...change, foreignKey: { ...foreignKey, references: { ...foreignKey.references, columns: made?.referencedColumns ?? [] } } };
}

/** The source drops the index that it made for a foreign key once another covers it. In the target that index was created by name. */
function supersededIndexes({ changes }: AlterTable, { before, after, target }: AlteredTable): Change[] {
  const isMentioned = (name: string) =>
    changes.some(
      (change) =>
        (change.kind === "dropIndex" && sameName(change.name, name)) || (change.kind === "renameIndex" && sameName(change.from, name)),
    );
  if (changes.some(({ kind }) => kind === "dropColumn" || kind === "changeColumn" || kind === "renameColumn")) return [];
  const shapeOf = (index: IndexDefinition | undefined) => JSON.stringify([index?.kind, index?.parts]);
  return before.indexes
    .filter((index) => index.generated === true || isForeignKeyIndex(index, before))
    .filter((index) => shapeOf(index) !== shapeOf(named(after.indexes, index.name)))
    .filter(({ name }) => !isMentioned(name) && named(target.indexes, name) !== undefined)
    .map(({ name }) => ({ kind: "dropIndex", name }));
}

/** A check that is written with a column may read no other in MySQL, and ends with the column's next definition in MariaDB. */
export function withChecksApart(change: Change): Change[] {
  if (!("column" in change) || change.column.checks === undefined) return [change];
  const { checks, ...column } = change.column;
  return [{ ...change, column }, ...checks.map((check): Change => ({ kind: "addCheck", check }))];
}

export function asAlter({ table, index, ifNotExists }: Extract<DdlStatement, { kind: "createIndex" }>): AlterTable {
  return { kind: "alterTable", table, changes: [{ kind: "addIndex", index, ...(ifNotExists ? { ifNotExists } : {}) }] };
}

/** What cannot be parsed is compared without the quotes, brackets and charsets that servers add when they print it. */
export function isSameCheck(one: string, other: string): boolean {
  const bare = (expression: string) => expression.replaceAll(/\b_\w+(?=')|[\s`()]/g, "").toLowerCase();
  return bare(one) === bare(other) || isSameCondition(one, other);
}

/** MariaDB ignores NULL for a column of the primary key, and MySQL refuses it. */
function withoutNull(spec: ColumnSpec): ColumnSpec {
  const { defaultSql, ...rest } = spec;
  return defaultSql === "NULL" ? { ...rest, nullable: false } : spec.nullable === true ? { ...spec, nullable: false } : spec;
}

function explicitColumn(written: ColumnSpec, { after, target }: AlteredTable): ColumnSpec {
  const column = named(after.columns, written.name);
  if (column === undefined) return written;
  const isKey = after.indexes.some(({ kind, parts }) => kind === "primary" && parts.some((part) => part.column === column.name));
  const { defaultSql, ...withoutDefault } = written;
  const isIgnored = defaultSql === "''" && isKeptAsBlob(column.type.name) && (column.defaultSql ?? "NULL") === "NULL";
  const effective = isIgnored ? withoutDefault : written;
  const spec = isKey ? withoutNull(effective) : effective;
  if (spec.type.name === "timestamp" && spec.generated === undefined && spec.rowBound === undefined)
    return withTimestampDefaults(spec, column);
  const { name, charset, collation } = column.type;
  if (typeof charset !== "string" || typeof collation !== "string") return spec;
  // MariaDB's JSON is text. MySQL's would reorder the keys and round the numbers.
  if (spec.type.name === "json" && name === "longtext" && named(target.columns, spec.name)?.type.name !== "json")
    return { ...spec, type: { name, charset, collation }, checks: column.check === undefined ? [] : [{ expression: column.check }] };
  const needsCollation =
    canonicalCharset(spec.type.charset ?? "") === charset && spec.type.collation === undefined && spec.type.binaryCollation === undefined;
  return needsCollation ? { ...spec, type: { ...spec.type, collation } } : spec;
}

/** These depend on the session's `explicit_defaults_for_timestamp`. */
function withTimestampDefaults(spec: ColumnSpec, { nullable, defaultSql, onUpdateSql }: ColumnDefinition): ColumnSpec {
  const portable = (sql: string) => sql.replace(/^current_timestamp(?:\(\))?/i, "CURRENT_TIMESTAMP");
  return {
    nullable,
    ...(defaultSql === undefined ? {} : { defaultSql: portable(defaultSql) }),
    ...(onUpdateSql === undefined ? {} : { onUpdateSql: portable(onUpdateSql) }),
    ...spec,
  };
}

/** The table's default comes once, and last: the families combine it differently with a CONVERT TO that follows. */
function withCollations(changes: readonly Change[], after: TableDefinition): readonly Change[] {
  if (after.charset === "binary") return changes;
  const isDefault = ({ name }: TableOption) => name === "CHARACTER SET" || name === "COLLATE";
  const { charset, collation } =
    after.columns.find(({ type }) => typeof type.charset === "string" && type.charset !== "binary")?.type ?? after;
  const others = changes.map((change): Change => {
    if (change.kind === "options") return { ...change, options: change.options.filter((option) => !isDefault(option)) };
    if (change.kind !== "convertCharset" || typeof charset !== "string" || typeof collation !== "string") return change;
    return [charset, "default"].includes(canonicalCharset(change.charset)) ? { collation, ...change, charset } : change;
  });
  if (!changes.some((change) => change.kind === "options" && change.options.some(isDefault))) return others;
  return [...others.filter((change) => change.kind !== "options" || change.options.length > 0), defaultCharsetOf(after)];
}

export function defaultCharsetOf({ charset, collation }: TableDefinition): Change {
  const options = [
    { name: "CHARACTER SET", value: charset },
    { name: "COLLATE", value: collation },
  ];
  return { kind: "options", options };
}

/** The name after FOREIGN KEY is the index's in MySQL. MariaDB may give it to the key too, so each gets its name by a clause of its own. */
function withOneName(change: Extract<Change, { kind: "addForeignKey" }>, { changes }: AlterTable, table: AlteredTable): Change[] {
  const { indexName, ...key } = change.foreignKey;
  if (indexName === undefined) return [change];
  const isDropped = (name: string) =>
    changes.some((other) => (other.kind === "dropForeignKey" || other.kind === "dropConstraint") && sameName(other.name, name));
  const isNew = (name: string) => change.ifNotExists === true || named(table.before.foreignKeys, name) === undefined || isDropped(name);
  const isAdded = ({ name, columns }: TableDefinition["foreignKeys"][number]) =>
    (name === key.name || name === indexName) && isNew(name) && sameName(columns.join(), key.columns.join());
  const name = table.after.foreignKeys.findLast(isAdded)?.name ?? key.name;
  const index = name === (key.name ?? indexName) ? [] : implicitIndex(key.columns, table);
  return [...index, { ...change, foreignKey: name === undefined ? key : { ...key, name } }];
}

/** The index that the source created for a foreign key on these columns, if it needed one. */
function implicitIndex(columns: readonly string[], { before, after }: AlteredTable): Change[] {
  return after.indexes
    .filter(({ generated, name }) => generated === true && named(before.indexes, name) === undefined)
    .filter(({ parts }) => sameName(parts.map(({ column }) => column).join(), columns.join()))
    .map(({ kind, name, parts }) => ({ kind: "addIndex", index: { kind, name, parts } }));
}

/** MySQL 8 ignores REFERENCES in a column definition. MariaDB and MySQL 9 create a foreign key. */
function createdForeignKey(column: string, { changes }: AlterTable, { before, after }: AlteredTable): boolean {
  const isOnColumn = ({ columns }: { readonly columns: readonly string[] }) => sameName(columns.join(), column);
  const added = after.foreignKeys.filter((key) => isOnColumn(key) && named(before.foreignKeys, key.name) === undefined);
  return added.length > changes.filter((change) => change.kind === "addForeignKey" && isOnColumn(change.foreignKey)).length;
}

/** The families generate different names for constraints, so a dropped one is looked up by its definition. */
function withTargetName(change: Change, { before, target }: AlteredTable): Change {
  if (change.kind !== "dropForeignKey" && change.kind !== "dropCheck" && change.kind !== "dropConstraint") return change;
  const check = change.kind === "dropForeignKey" ? undefined : named(before.checks, change.name);
  const key = change.kind === "dropCheck" ? undefined : named(before.foreignKeys, change.name);
  let twins: readonly { readonly name: string }[] = [];
  if (check !== undefined) twins = target.checks.filter(({ expression }) => isSameCheck(expression, check.expression));
  else if (key !== undefined) twins = target.foreignKeys.filter((other) => effectOf(other) === effectOf(key));
  return { ...change, name: (named(twins, change.name) ?? twins[0] ?? change).name };
}

/** Omits the parent table, whose name may be routed. */
function effectOf({ columns, onDelete, onUpdate }: TableDefinition["foreignKeys"][number]): string {
  const actions = [onDelete, onUpdate].map((action) => (action === "RESTRICT" || action === "NO ACTION" ? undefined : action));
  return [...columns, ...actions].join().toLowerCase();
}

function named<T extends { readonly name: string }>(items: readonly T[], name: string): T | undefined {
  return items.find((item) => sameName(item.name, name));
}
