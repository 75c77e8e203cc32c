/** Adapts a statement's text for the target. Only routed names, the source's time limits and folders, and a differing default charset are changed. */
import {
  type NameInText,
  outlineStatement,
  quoteIdentifier,
  quoteTable,
  renameInText,
  type ServerFlavor,
  type StatementOutline,
  schemaOfName,
  startTransactionClause,
} from "@skein/mysql";

export interface PlaceName {
  readonly schema: string;
  readonly name: string;
}

/** A table that the statement creates, alters or drops. */
export interface Concerned {
  readonly source: PlaceName;
  readonly target: PlaceName;
}

export interface WrittenStatement {
  readonly text: string;
  /** Byte for byte as the log has it. */
  readonly isAsLogged: boolean;
  /** Default schema in the target; empty when no name needs one. */
  readonly schema: string;
}

export interface NameRoutes {
  readonly table: (schema: string, name: string) => PlaceName;
  readonly schema: (schema: string) => string;
}

const concernedRoles: ReadonlySet<string> = new Set(["subject", "newName", "exchanged"]);

/** The tables and sequences whose structure may change; none for statements about schemas. */
export function concernedNames(outline: StatementOutline, defaultSchema: string): readonly PlaceName[] {
  const names = new Map<string, PlaceName>();
  for (const each of outline.names) {
    const { role, name } = each;
    if (name === "" || !concernedRoles.has(role)) continue;
    const schema = schemaOfName(each, outline, defaultSchema);
    names.set(`${schema}\u0000${name}`, { schema, name });
  }
  return [...names.values()];
}

/**
 * The limits are meant to protect the source, and in the target could abort a statement that must run.
 * The logged session has the statement's SQL mode, and the target's session may have to be stricter.
 */
const droppedVariables: ReadonlySet<string> = new Set(["lock_wait_timeout", "innodb_lock_wait_timeout", "max_statement_time", "sql_mode"]);

export function writtenStatement(
  logged: string,
  outline: StatementOutline,
  defaultSchema: string,
  routes: NameRoutes,
  /** For a CREATE TABLE without a charset, if the target's default may differ. */
  tableCharset: { readonly charset: string; readonly collation: string } | null = null,
): WrittenStatement {
  const sql = withoutDirectories(logged, outline);
  const subjects = outline.names.filter(({ role }) => role === "subject");
  const schema = defaultSchema === "" ? "" : routes.schema(defaultSchema);
  const routed = (name: NameInText) => routes.table(schemaOfName(name, outline, defaultSchema), name.name);
  // A source that stores names in lower case accepts any case. The target may not.
  const isAsStored = ({ start, end, schema = "", name }: NameInText) => withoutSigns(sql.slice(start, end)) === withoutSigns(schema + name);
  const rename = (name: NameInText): string | null => {
    if (name.name === "") {
      const to = routes.schema(name.schema as string);
      return to === name.schema && isAsStored(name) ? null : quoteIdentifier(to);
    }
    if (name.role === "qualifier") return qualifier(name, subjects, defaultSchema, routes, isAsStored(name));
    const to = routed(name);
    // An unqualified parent resolves to the schema of its child, not the session's.
    const own = name.role === "referenced" && subjects[0] !== undefined ? routed(subjects[0]).schema : schema;
    const isSame = isAsStored(name) && to.name === name.name && to.schema === (name.schema ?? own);
    return isSame ? null : quoteTable(to.schema, to.name);
  };
  // A table that the target lacks must not prevent dropping the others: MySQL drops all or none.
  const isDrop = outline.what.startsWith("drop ") && outline.what !== "drop index" && !outline.ifExists;
  let text = renameInText(sql, outline.names, (name) => {
    if (!isDrop || name !== outline.names[0]) return rename(name);
    return `IF EXISTS ${rename(name) ?? sql.slice(name.start, name.end)}`;
  });
  // Both offsets are measured from text that renaming leaves intact: before the first name and after the last.
  if (tableCharset !== null && outline.optionsStart !== null && !outline.saysCharset) {
    const before = renameInText(
      sql.slice(0, outline.optionsStart),
      outline.names.filter(({ end }) => end <= (outline.optionsStart as number)),
      rename,
    );
    text = `${before} CHARACTER SET ${tableCharset.charset} COLLATE ${tableCharset.collation}${text.slice(before.length)}`;
  }
  text = withoutDroppedVariables(text, outline);
  // MySQL's CREATE TABLE … SELECT: the rows come by themselves, in this transaction.
  text = outline.what === "create table" ? text.replace(startTransactionClause, "") : text;
  // The target may lack the schema if table rules send all the statement's tables elsewhere.
  const isInSchema = (name: NameInText) =>
    name.schema === undefined && name.role !== "referenced" && name.role !== "qualifier" && routed(name).schema === schema;
  const needsSchema = outline.names.length === 0 || outline.names.some(isInSchema);
  return { text, isAsLogged: text === logged, schema: needsSchema ? schema : "" };
}

/** Takes them out of a statement's SET STATEMENT … FOR. */
function withoutDroppedVariables(text: string, { variables, bodyStart }: StatementOutline): string {
  const kept = variables.filter(({ name }) => !droppedVariables.has(name));
  if (kept.length === variables.length) return text;
  const prefix = kept.length === 0 ? "" : `SET STATEMENT ${kept.map((variable) => variable.text).join(", ")} FOR `;
  return prefix + text.slice(bodyStart);
}

const withoutSigns = (name: string): string => name.replace(/[`"[\].\s]/g, "");

/** For a statement that was rebuilt in the target's dialect. */
export function withTargetFolders(sql: string, flavor: ServerFlavor): string {
  const outline = /\bDIRECTORY\b/i.test(sql) ? outlineStatement(sql, { flavor }) : null;
  return outline === null ? sql : withoutDirectories(sql, outline);
}

/** NO_DIR_IN_CREATE is not enough: in strict mode, MariaDB makes an error of its warning. Blanks keep the outline's offsets valid. */
function withoutDirectories(sql: string, { directories }: StatementOutline): string {
  return directories.reduce((text, { start, end }) => text.slice(0, start) + " ".repeat(end - start) + text.slice(end), sql);
}

/** `t.` or `s.t.` before a column of the table itself. */
function qualifier(
  name: NameInText,
  subjects: readonly NameInText[],
  defaultSchema: string,
  routes: NameRoutes,
  isAsStored: boolean,
): string | null {
  const own = subjects.find((subject) => subject.name.toLowerCase() === name.name.toLowerCase());
  if (own === undefined) return null;
  const to = routes.table(own.schema ?? defaultSchema, own.name);
  if (name.schema !== undefined) return quoteTable(to.schema, to.name);
  return to.name === own.name && isAsStored ? null : quoteIdentifier(to.name);
}

/** Functions whose result depends on the server or the session. */
const ownValues: ReadonlySet<string> = new Set([
  "UUID",
  "UUID_V4",
  "UUID_V7",
  "UUID_SHORT",
  "SYS_GUID",
  "RAND",
  "RANDOM_BYTES",
  "SYSDATE",
  "CONNECTION_ID",
  "USER",
  "SESSION_USER",
  "SYSTEM_USER",
  "CURRENT_USER",
  "CURRENT_ROLE",
  "LAST_INSERT_ID",
  "NEXTVAL",
  "VERSION",
  "ENCRYPT",
  // The binlog records neither default_week_format nor block_encryption_mode.
  "WEEK",
  "AES_ENCRYPT",
  "AES_DECRYPT",
]);

/** What an ALTER TABLE fills existing rows from, if another server would get different values from it. */
export function valueOfItsOwn(outline: StatementOutline, isSchemaRenamed = false): string | null {
  if (outline.what !== "alter table") return null;
  for (const name of outline.defaultCalls) {
    if (name.startsWith("@")) return name;
    if (ownValues.has(name) || (isSchemaRenamed && (name === "DATABASE" || name === "SCHEMA"))) return `${name}()`;
  }
  return outline.addsDefault && outline.names.some(({ role }) => role === "sequence") ? "a sequence" : null;
}

/** Whether a chain of renames ends with the same names as before, so that only the contents are swapped. */
export function exchangesNames(outline: StatementOutline, defaultSchema: string): boolean {
  if (outline.what !== "rename table") return false;
  const keyOf = ({ schema = defaultSchema, name }: NameInText) => `${schema}\u0000${name}`;
  const from = new Set(outline.names.filter(({ role }) => role === "subject").map(keyOf));
  const to = new Set(outline.names.filter(({ role }) => role === "newName").map(keyOf));
  return [...from].filter((name) => to.has(name)).length > 1;
}
