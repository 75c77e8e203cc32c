/** Rows of one kind and table share statements. */
import type { ByteString, Row } from "@skein/mysql";
import type { PlanColumn } from "./plan-column.ts";
import { isValueList, keyText, LargeValues, valuesText } from "./row-text.ts";
import { sessionFor, type TablePlan } from "./table-plan.ts";

export interface StatementLimits {
  /** Rows per statement. */
  readonly statementRowsMax: number;
  /** Characters of one statement; a row that is longer goes alone. */
  readonly statementBytesMax: number;
  /** `max_allowed_packet` of the target. */
  readonly packetBytesMax: number;
  /** Several rows in one statement. */
  readonly multipleRows: boolean;
}

/** Room for the command byte and the server's parser overhead. */
export const packetBytesSpare = 1024;

/** Planning conditions that are joined by OR takes quadratic time if several indexes fit them. */
const conditionsMax = 50;

export type StatementKind = "insert" | "replace" | "update" | "delete";

/** `deleteWhere` has conditions in place of rows. */
type GroupKind = StatementKind | "deleteWhere";

const removes = (kind: GroupKind): boolean => kind === "delete" || kind === "deleteWhere";

interface Group {
  readonly kind: GroupKind;
  readonly plan: TablePlan;
  readonly statements: ByteString[];
  head: ByteString;
  tail: ByteString;
  text: ByteString;
  rows: number;
}

export class StatementGroups {
  readonly #limits: StatementLimits;
  readonly #groups = new Map<TablePlan, Group[]>();

  constructor(limits: StatementLimits) {
    this.#limits = limits;
  }

  /** `assigned`: the columns that an update sets, the same for all rows of a table. */
  add(kind: StatementKind, plan: TablePlan, row: Row, assigned?: readonly PlanColumn[]): void {
    const group = this.#group(kind, plan, assigned);
    if (kind === "delete") return this.#append(group, keyText(plan, row));
    const { packetBytesMax } = this.#limits;
    const text = valuesText(plan, row);
    if (text.length + group.head.length + group.tail.length <= packetBytesMax - packetBytesSpare) return this.#append(group, text);
    if (group.rows > 0) this.#close(group);
    const large = new LargeValues(packetBytesMax);
    const short = valuesText(plan, row, large);
    group.statements.push(...large.around(group.head + short + group.tail));
  }

  /** Null deletes nothing. */
  deleteWhere(plan: TablePlan, condition: ByteString | null): void {
    if (condition !== null) this.#append(this.#group("deleteWhere", plan), condition);
  }

  statements(): ByteString[] {
    const all: ByteString[] = [];
    for (const groups of this.#groups.values()) {
      for (const group of groups) {
        if (group.rows > 0) this.#close(group);
        const session = removes(group.kind) ? null : sessionFor(group.plan);
        if (session !== null) all.push(session.before);
        for (const statement of group.statements) all.push(statement);
        if (session !== null) all.push(session.after);
      }
    }
    return all;
  }

  #append(group: Group, text: ByteString): void {
    const { kind, plan } = group;
    const limits = this.#limits;
    const isAlone = !limits.multipleRows || (plan.overwritesSingly && (kind === "replace" || kind === "update"));
    const isCondition = kind === "deleteWhere" || (kind === "delete" && !isValueList(plan));
    const rowsMax = isCondition && plan.indexes.length > 1 ? Math.min(conditionsMax, limits.statementRowsMax) : limits.statementRowsMax;
    if (group.rows > 0 && (isAlone || group.rows >= rowsMax || group.text.length + text.length > limits.statementBytesMax)) {
      this.#close(group);
    }
    group.text += group.rows === 0 ? text : isCondition ? ` OR ${text}` : `,${text}`;
    group.rows++;
  }

  #close(group: Group): void {
    group.statements.push(group.head + group.text + group.tail);
    group.text = "";
    group.rows = 0;
  }

  #group(kind: GroupKind, plan: TablePlan, assigned?: readonly PlanColumn[]): Group {
    let groups = this.#groups.get(plan);
    if (groups === undefined) {
      groups = [];
      this.#groups.set(plan, groups);
    }
    for (const group of groups) if (group.kind === kind) return group;
    const group: Group = { kind, plan, statements: [], ...frame(kind, plan, assigned), text: "", rows: 0 };
    groups.push(group);
    return group;
  }
}

/** Advances the table's counter by inserting and deleting a row, unless it would collide with another. */
export function passingStatements(plan: TablePlan, row: Row): ByteString[] {
  const insert = `INSERT IGNORE INTO ${plan.target} ${plan.columnList} VALUES ${valuesText(plan, row)}`;
  const { head, tail } = frame("delete", plan);
  // If the insert was ignored, the key finds the row that was in its way.
  return [insert, `${head}${keyText(plan, row)}${tail} AND ROW_COUNT() = 1`];
}

export function upsertTail(assigned: readonly PlanColumn[]): ByteString {
  // A server assigns VALUES() of an ENUM or SET by name.
  const inserted = ({ sqlName, isNumbered }: PlanColumn) => (isNumbered ? `CAST(VALUES(${sqlName}) AS UNSIGNED)` : `VALUES(${sqlName})`);
  return ` ON DUPLICATE KEY UPDATE ${assigned.map((column) => `${column.sqlName}=${inserted(column)}`).join(",")}`;
}

function frame(kind: GroupKind, plan: TablePlan, assigned: readonly PlanColumn[] = []): { head: ByteString; tail: ByteString } {
  switch (kind) {
    case "insert":
      return { head: `INSERT INTO ${plan.target} ${plan.columnList} VALUES `, tail: "" };
    case "replace":
      return { head: `REPLACE INTO ${plan.target} ${plan.columnList} VALUES `, tail: "" };
    case "update":
      return { head: `INSERT INTO ${plan.target} ${plan.columnList} VALUES `, tail: upsertTail(assigned) };
    case "deleteWhere":
      return { head: `DELETE FROM ${plan.target} WHERE `, tail: "" };
    case "delete": {
      const [first = 0] = plan.key ?? [];
      if (isValueList(plan)) return { head: `DELETE FROM ${plan.target} WHERE ${plan.columns[first]?.sqlName} IN (`, tail: ")" };
      return { head: `DELETE FROM ${plan.target} WHERE `, tail: "" };
    }
  }
}
