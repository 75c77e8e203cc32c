/** LOAD DATA LOCAL. The file is read as it arrives, and its rows are part of the session's transaction. */
import {
  assigner,
  collationNamed,
  collationOfCharset,
  column as columnAt,
  complain,
  constant,
  fromCharset,
  notSupported,
  type Row,
  type SqlType,
  stringType,
} from "@skein/expression";
import type { Ast, ByteString } from "@skein/mysql";
import type { Column } from "../catalog/table.ts";
import type { PlanningContext } from "../context/context.ts";
import { writeErrors } from "./errors.ts";
import { type Fields, FileSplitter } from "./file-splitter.ts";
import { Inserter } from "./inserter.ts";
import { columnOf, isDefault, refuseGenerated, refuseRepeats, visibleColumns, writableTable } from "./resolve-names.ts";
import { type ColumnValue, columnValue, type DraftRow, initialExpression, rulesOf } from "./table-rules.ts";
import { type Resolver, startRun, ValueBinder } from "./value-binder.ts";
import { emptyValue, type PreparedWrite, type WriteRun } from "./write-run.ts";

/** Rows are written when this much of the file has arrived. */
const batchBytes = 256 * 1024;
const byteOrderMark = "\xef\xbb\xbf";
const fieldLengthMax = 2 ** 24;

/** Stores one field in the draft. Undefined: the line ended before it. */
type FieldReader = (field: ByteString | null | undefined, draft: DraftRow, run: WriteRun) => void;

interface Encoding {
  readonly charset: string;
  readonly type: SqlType;
}

export function prepareLoadData(ast: Ast.LoadData, planning: PlanningContext): PreparedWrite {
  const replaces = ast.duplicates === "replace";
  const table = writableTable(ast.table, replaces ? ["INSERT", "DELETE"] : ["INSERT"], planning);
  checkFormat(ast.format);
  const rules = rulesOf(table, planning);
  const binder = new ValueBinder(table, planning);
  const databaseCharset = planning.settings.databaseCharset ?? planning.schema.database(planning.database ?? table.database)?.charset;
  const collation = collationOfCharset(ast.charset ?? databaseCharset ?? "utf8mb4");
  const encoding = { charset: collation.charset, type: stringType(fieldLengthMax, collation.name) };
  const fill = bindLine(ast, encoding, binder);
  const { subqueries } = binder;
  return {
    plan: undefined,
    changedTables: [table],
    async run(context) {
      // As in MySQL, LOCAL implies IGNORE unless REPLACE is given.
      const run = await startRun(subqueries, { ignore: !replaces }, context);
      const inserter = new Inserter(rules, replaces ? "replace" : "reject", run);
      for await (const lines of readLines(ast, encoding, context.client.readFile(ast.file))) {
        for (const fields of lines) inserter.add((draft) => fill(fields, draft, run));
        await inserter.flush();
        await run.pause();
      }
      const { given, deleted, inserted } = inserter.counts;
      const info = `Records: ${given}  Deleted: ${deleted}  Skipped: ${given - inserted}  Warnings: ${context.client.warningCount()}`;
      return { kind: "ok", affectedRows: inserter.finish().affectedRows, info };
    },
  };
}

function checkFormat({ fieldsTerminatedBy, linesTerminatedBy, enclosedBy, escapedBy }: Ast.FileFormat): void {
  if (enclosedBy.length > 1 || escapedBy.length > 1) throw writeErrors.badFileFormat();
  if (fieldsTerminatedBy === "" || linesTerminatedBy === "" || fieldsTerminatedBy === linesTerminatedBy) {
    throw notSupported("LOAD DATA with empty or equal field and line terminators");
  }
}

async function* readLines(
  { format, ignoreLines }: Ast.LoadData,
  { charset }: Encoding,
  file: AsyncIterable<Uint8Array>,
): AsyncGenerator<Fields[]> {
  const splitter = new FileSplitter(format, ignoreLines);
  let text = "";
  // Spreadsheets start their files with a byte order mark, which would spoil the first field.
  let mayHaveMark = charset.startsWith("utf8");
  for await (const chunk of file) {
    text += Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength).toString("latin1");
    if (mayHaveMark && text.length >= byteOrderMark.length) {
      if (text.startsWith(byteOrderMark)) text = text.slice(byteOrderMark.length);
      mayHaveMark = false;
    }
    for (; text.length >= batchBytes; text = text.slice(batchBytes)) yield splitter.push(text.slice(0, batchBytes));
  }
  yield [...splitter.push(text), ...splitter.finish()];
}

/** The fields that go to variables are kept in the draft, after the table's columns. */
function bindLine(ast: Ast.LoadData, encoding: Encoding, binder: ValueBinder): (fields: Fields, draft: DraftRow, run: WriteRun) => void {
  const { table } = binder;
  const targets = ast.fields?.map((field) => (field.kind === "column" ? columnOf(field, table) : field.name)) ?? visibleColumns(table);
  const columns = targets.filter((target) => typeof target !== "string");
  const variables = targets.filter((target) => typeof target === "string");
  refuseRepeats(columns);
  const readers = targets.map((target) => (typeof target === "string" ? variableReader(target, encoding) : columnReader(target, encoding)));
  const setters = bindAssignments(ast.assignments, columns, variables, encoding.type, binder);
  return (fields, draft, run) => {
    for (let at = 0; at < readers.length; at++) readers[at]?.(fields[at], draft, run);
    // A line may end with a field terminator.
    const count = fields.at(-1) === "" ? fields.length - 1 : fields.length;
    if (count > readers.length) complain(run.evaluation, writeErrors.tooManyFields(run.rowNumber));
    for (const { column, value } of setters) draft[column.offset] = value?.(draft as Row, run);
  };
}

function variableReader(name: string, { charset, type }: Encoding): FieldReader {
  return (field, draft, { context }) => {
    const value = typeof field === "string" ? fromCharset(field, charset) : null;
    draft.push(value);
    context.client.userVariables.set(name, constant(value, type));
  };
}

function columnReader(column: Column, encoding: Encoding): FieldReader {
  // An exported table has fields for its generated columns. They are computed again.
  if (column.generated !== undefined) return () => {};
  const { offset, type, name } = column;
  // Nothing is converted to or from binary: the bytes are taken to be in the column's character set.
  const isRaw = encoding.charset === "binary" || type.collation === "binary";
  const { charset, name: collation } = collationNamed(isRaw ? type.collation : encoding.type.collation);
  const assign = assigner(stringType(fieldLengthMax, collation), type, name);
  const acceptsNull = column.nullable || column.autoIncrement;
  const substitute = acceptsNull && (column.defaultSql ?? "NULL") === "NULL" ? null : emptyValue(type);
  return (field, draft, { evaluation, rowNumber }) => {
    if (field === undefined || (field === null && !acceptsNull)) {
      complain(evaluation, field === null ? writeErrors.nullField(name, rowNumber) : writeErrors.tooFewFields(rowNumber));
      draft[offset] = substitute;
    } else draft[offset] = assign(field && fromCharset(field, charset), evaluation, rowNumber);
  };
}

/** A setter without a value stands for DEFAULT. */
function bindAssignments(
  assignments: readonly Ast.Assignment[],
  loaded: readonly Column[],
  variables: readonly string[],
  variableType: SqlType,
  binder: ValueBinder,
): { column: Column; value?: ColumnValue }[] {
  const { table, planning } = binder;
  const known = new Set(loaded.filter(({ generated }) => generated === undefined));
  const resolve: Resolver = (ast) => {
    if (ast.kind === "userVariable" && variables.includes(ast.name))
      return columnAt(table.columns.length + variables.lastIndexOf(ast.name), variableType);
    if (ast.kind !== "column") return undefined;
    const column = columnOf(ast, table);
    return known.has(column) ? columnAt(column.offset, column.type) : initialExpression(table, column, planning);
  };
  return assignments.map(({ column: reference, value }) => {
    const column = columnOf(reference, table);
    if (isDefault(value)) {
      known.delete(column);
      return { column };
    }
    refuseGenerated(column, table);
    const expression = binder.bind(value, resolve);
    known.add(column);
    return { column, value: columnValue(expression, column) };
  });
}
