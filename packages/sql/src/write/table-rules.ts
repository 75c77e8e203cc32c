/** What a table's definition says about its rows: defaults, NOT NULL, generated columns, ON UPDATE and CHECK. */

import {
  assigner,
  call,
  cast,
  compile,
  compilePredicate,
  constant,
  defaultCollationName,
  type Evaluator,
  type Expression,
  isNumeric,
  type Row,
  type Value,
  withFullPrecision,
  zeroValue,
} from "@skein/expression";
import { parseSqlExpression } from "@skein/mysql";
import type { Column, Table } from "../catalog/table.ts";
import type { PlanningContext } from "../context/context.ts";
import { bindExpression } from "../plan/bind-expression.ts";
import { writeErrors } from "./errors.ts";
import { literalDefault } from "./literal-defaults.ts";
import type { WriteRun } from "./write-run.ts";

/** Computes a value of a column's type. */
export type ColumnValue = (row: Row, run: WriteRun) => Value;

/** A row to insert. Undefined asks for the column's default. */
export type DraftRow = (Value | undefined)[];

export interface Setter {
  readonly column: Column;
  readonly value: ColumnValue;
}

export function columnValue(given: Expression, column: Column): ColumnValue {
  const expression = isNumeric(column.type) ? withFullPrecision(given) : given;
  const evaluate = compile(expression);
  const assign = assigner(expression.type, column.type, column.name);
  return (row, { evaluation, rowNumber }) => assign(evaluate(row, evaluation), evaluation, rowNumber);
}

export const checkNull = (value: Value, column: Column, run: WriteRun): Value =>
  value !== null || column.nullable ? value : run.rejectNull(column);

const compiledRules = new WeakMap<Table, TableRules>();

export function rulesOf(table: Table, planning: PlanningContext): TableRules {
  let rules = compiledRules.get(table);
  if (rules === undefined) {
    rules = new TableRules(table, planning);
    compiledRules.set(table, rules);
  }
  return rules;
}

/** A stored expression means the same in every session. */
function neutral(planning: PlanningContext): PlanningContext {
  return { ...planning, settings: { ...planning.settings, connectionCollation: defaultCollationName } };
}

function bindStored(sql: string, table: Table, planning: PlanningContext): Expression {
  return bindExpression(parseSqlExpression(sql), neutral(planning), [table]);
}

const readsRow = (column: Column) => column.generated !== undefined || column.defaultSql?.startsWith("(") === true;
/** The first member of an ENUM counts as its default. */
const lacksDefault = (column: Column) =>
  column.defaultSql === undefined && !column.nullable && !column.autoIncrement && column.type.name !== "enum";

/** The value of a column that INSERT has not set yet. */
export function initialExpression(table: Table, column: Column, planning: PlanningContext): Expression {
  const { defaultSql, nullable, type } = column;
  if (readsRow(column)) throw writeErrors.defaultIsExpression(column.name);
  const literal = literalDefault(column, neutral(planning));
  if (literal !== undefined) return constant(literal, type);
  return defaultSql === undefined ? constant(nullable ? null : zeroValue(type), type) : cast(bindStored(defaultSql, table, planning), type);
}

/** `DEFAULT(column)` */
export function defaultExpression(table: Table, column: Column, planning: PlanningContext): Expression {
  if (lacksDefault(column)) throw writeErrors.noDefault(column.name);
  return initialExpression(table, column, planning);
}

function compileDefault(table: Table, column: Column, planning: PlanningContext): ColumnValue {
  if (column.state !== "public") return () => column.missingValue;
  const literal = column.generated === undefined ? literalDefault(column, neutral(planning)) : undefined;
  if (literal !== undefined) return () => literal;
  const sql = column.generated?.expression ?? column.defaultSql;
  if (sql !== undefined) return columnValue(bindStored(sql, table, planning), column);
  const value = column.nullable ? null : zeroValue(column.type);
  if (!lacksDefault(column)) return () => value;
  return (_row, run) => {
    run.rejectMissingDefault(column);
    return value;
  };
}

export class TableRules {
  readonly table: Table;
  readonly autoIncrement: Column | undefined;
  /** By offset. The default of a generated column is its expression. */
  readonly #defaults: readonly Setter[];
  /** Columns that are computed from others come last. */
  readonly #insertOrder: readonly Setter[];
  readonly #generated: readonly Setter[];
  readonly #onUpdate: readonly Setter[];
  readonly #checks: readonly { readonly name: string; readonly isViolated: Evaluator<boolean> }[];

  constructor(table: Table, planning: PlanningContext) {
    const bind = (sql: string) => bindStored(sql, table, planning);
    const stage = ({ column }: Setter) => Number(readsRow(column)) + Number(column.generated !== undefined);
    this.table = table;
    this.autoIncrement = table.columns.find((column) => column.autoIncrement);
    this.#defaults = table.columns.map((column) => ({ column, value: compileDefault(table, column, planning) }));
    this.#insertOrder = this.#defaults.filter(({ column }) => !column.autoIncrement).sort((left, right) => stage(left) - stage(right));
    this.#generated = this.#defaults.filter(({ column }) => column.generated !== undefined);
    this.#onUpdate = table.columns.flatMap((column) =>
      column.onUpdateSql === undefined ? [] : { column, value: columnValue(bind(column.onUpdateSql), column) },
    );
    this.#checks = table.checks
      .filter(({ enforced }) => enforced)
      .map(({ name, expression }) => ({ name, isViolated: compilePredicate(call("isfalse", [bind(expression)])) }));
  }

  emptyDraft(): DraftRow {
    return this.table.columns.map(() => undefined);
  }

  defaultOf(column: Column): ColumnValue {
    return (this.#defaults[column.offset] as Setter).value;
  }

  /** Fills the draft in place. An AUTO_INCREMENT value that is still to be generated is NULL. */
  completeInsert(draft: DraftRow, run: WriteRun): Value[] {
    const row = draft as Value[];
    for (const { column, value } of this.#insertOrder) {
      const given = draft[column.offset];
      row[column.offset] = checkNull(given === undefined ? value(row, run) : given, column, run);
    }
    if (this.autoIncrement !== undefined) row[this.autoIncrement.offset] ??= null;
    return row;
  }

  /** Finishes `row` after the statement's assignments. False if they changed nothing. */
  completeUpdate(before: Row, row: Value[], assigned: ReadonlySet<Column>, run: WriteRun): boolean {
    if (row.every((value, offset) => value === before[offset])) return false;
    for (const { column, value } of this.#onUpdate) if (!assigned.has(column)) row[column.offset] = value(row, run);
    this.generate(row, run);
    return true;
  }

  generate(row: Value[], run: WriteRun): void {
    for (const { column, value } of this.#generated) row[column.offset] = checkNull(value(row, run), column, run);
  }

  /** False if IGNORE skips the row. */
  passesChecks(row: Row, run: WriteRun): boolean {
    const violated = this.#checks.find(({ isViolated }) => isViolated(row, run.evaluation));
    return violated === undefined || run.rejectRow(writeErrors.checkViolated(violated.name));
  }
}
