/** Changes applied in source order. Consecutive inserts into one table share statements. */
import type { ByteString, PartialRow, Row } from "@skein/mysql";
import { maySeemUnchanged } from "./equal-documents.ts";
import type { SerialChange } from "./net-changes.ts";
import { differsIn, isUpserted } from "./own-columns.ts";
import { hasAll, hasKey, patched } from "./partial-rows.ts";
import { documentChecks, insertStatement, patchStatement, readSettings, singleRowChecks } from "./partial-statements.ts";
import { LargeValues, oneRowText, valueOf, valuesText, whereText } from "./row-text.ts";
import { obstacles, rivals } from "./rows-in-the-way.ts";
import { packetBytesSpare, type StatementLimits, upsertTail } from "./statement-groups.ts";
import { sessionFor, type TablePlan } from "./table-plan.ts";

export function serialStatements(changes: readonly SerialChange[], limits: StatementLimits, isRepeat: boolean): ByteString[] {
  const writer = new SerialWriter(limits);
  for (const { plan, before, after, isSafe } of changes) {
    const safe = (isSafe || isRepeat) && !plan.plainInserts;
    if (before !== null) writer.run(singleRowChecks(plan, before));
    if (safe && after !== null && isUpserted(plan) && hasAll(plan, after) && hasKey(plan, before ?? after))
      writer.upsert(plan, before, after);
    else if (before === null) writer.put(plan, after as Row, safe);
    else if (after === null) writer.remove(plan, before);
    else if (!hasAll(plan, after)) writer.patch(plan, before, after);
    else if (plan.keepsRowStart) {
      // Only an update cascades as the source's did, and only an insert can set the start of the row's period.
      if (plan.cascades) writer.update(plan, before, after);
      writer.rewrite(plan, plan.cascades ? after : before, after, isSafe || isRepeat);
    } else if (safe && plan.key !== null && !plan.cascades) {
      writer.remove(plan, before);
      writer.put(plan, after, safe);
    } else if (safe && plan.key !== null) {
      // The rows may already be in a later state, but the following changes need this image.
      if (!plan.hasStricterKey && hasKey(plan, before)) writer.makeRoom(plan, rivals(plan, after, before));
      writer.update(plan, before, after);
      writer.put(plan, after, true);
    } else if (maySeemUnchanged(plan, before, after)) writer.rewrite(plan, before, after, false);
    else writer.update(plan, before, after);
  }
  return writer.end();
}

/** The error of a SELECT … INTO with several rows, which is how `updateChecks` fail a transaction. */
export const droppedUpdateErrno = 1172;
/** No longer value fits a key that can be referenced. */
const keyBytesMax = 3072;

/** After an update: the row is not left with other bytes than it was given. */
function updateChecks(plan: TablePlan, before: Row, after: Row): ByteString[] {
  if (!plan.cascadesUpdates || plan.checkedColumns.length === 0 || !hasKey(plan, before)) return [];
  const unchanged = plan.checkedColumns.flatMap(({ sourceIndex, image }) => {
    const value = after[sourceIndex];
    const isNew = typeof value === "string" && value.length <= keyBytesMax && value !== before[sourceIndex];
    return isNew && image !== null ? `${image.sql} <> ${image.literal(value)}` : [];
  });
  if (unchanged.length === 0) return [];
  const left = `SELECT 1 FROM ${plan.target} WHERE ${whereText(plan, before)} AND (${unchanged.join(" OR ")})`;
  return [`${left} UNION ALL SELECT 1 INTO @skein_updated`];
}

function removal(plan: TablePlan, row: Row, large: LargeValues | null): ByteString {
  return `DELETE FROM ${plan.target} ${oneRowText(plan, row, large)}`;
}

class SerialWriter {
  readonly #limits: StatementLimits;
  readonly #statements: ByteString[] = [];
  /** Foreign keys are checked only where the source's engine may have cascaded a change. */
  #isChecked = false;
  #plan: TablePlan | null = null;
  #verb = "";
  #text: ByteString = "";
  #rows = 0;

  constructor(limits: StatementLimits) {
    this.#limits = limits;
  }

  put(plan: TablePlan, row: Row, isSafe: boolean): void {
    const isReplace = isSafe && !plan.hasStricterKey;
    // Like REPLACE, without cascading to other tables.
    if (isSafe && !isReplace && plan.key !== null && hasKey(plan, row)) this.#change(plan, (large) => removal(plan, row, large), false);
    const { statementRowsMax, statementBytesMax, multipleRows, packetBytesMax } = this.#limits;
    const verb = isReplace ? "REPLACE" : "INSERT";
    if (!hasAll(plan, row)) {
      if (plan.isSequence) this.run([readSettings(plan)]);
      return this.#change(plan, (large) => insertStatement(plan, verb, row, large), false);
    }
    if (isReplace) this.makeRoom(plan, obstacles(plan, row));
    const text = valuesText(plan, row);
    const isAlone = !multipleRows || (isReplace && plan.overwritesSingly);
    const isFull = isAlone || this.#rows >= statementRowsMax || this.#text.length + text.length > statementBytesMax;
    if (plan !== this.#plan || verb !== this.#verb || isFull) this.#close();
    this.#plan = plan;
    this.#verb = verb;
    if (text.length + plan.columnList.length > packetBytesMax - packetBytesSpare) {
      const large = new LargeValues(packetBytesMax);
      this.#write(plan, large.around(`${verb} INTO ${plan.target} ${plan.columnList} VALUES ${valuesText(plan, row, large)}`), false);
      return;
    }
    this.#text += this.#rows === 0 ? text : `,${text}`;
    this.#rows++;
  }

  /** Like a removal and a REPLACE, but the row keeps the columns that only the target has. */
  upsert(plan: TablePlan, before: Row | null, after: Row): void {
    this.makeRoom(plan, rivals(plan, after, before ?? after));
    if (before !== null && (plan.cascades || differsIn(plan, plan.key ?? [], before, after))) this.update(plan, before, after);
    const assignments = upsertTail(plan.columns);
    this.#change(
      plan,
      (large) => `INSERT INTO ${plan.target} ${plan.columnList} VALUES ${valuesText(plan, after, large)}${assignments}`,
      false,
    );
  }

  /** A delete and an insert, without cascading. Like an update, it adds no row that the target lacks, unless `addsMissing`. */
  rewrite(plan: TablePlan, before: Row, after: Row, addsMissing: boolean): void {
    const exists = (large: LargeValues | null) => `EXISTS (SELECT 1 FROM ${plan.target} WHERE ${whereText(plan, before, large)})`;
    this.#change(plan, (large) => `SET @skein_found = ${addsMissing ? "TRUE" : exists(large)}`, false);
    this.#change(plan, (large) => removal(plan, before, large), false);
    const values = (large: LargeValues | null) => valuesText(plan, after, large).slice(1, -1);
    this.#change(
      plan,
      (large) => `INSERT INTO ${plan.target} ${plan.columnList} SELECT ${values(large)} FROM DUAL WHERE @skein_found`,
      false,
    );
  }

  /** Deletes as REPLACE does, without cascading. */
  makeRoom(plan: TablePlan, condition: ByteString | null): void {
    if (condition !== null) this.#change(plan, () => `DELETE FROM ${plan.target} WHERE ${condition}`, false);
  }

  remove(plan: TablePlan, row: Row): void {
    this.#change(plan, (large) => removal(plan, row, large), plan.cascades);
  }

  update(plan: TablePlan, before: Row, after: Row): void {
    this.#change(
      plan,
      (large) => {
        const assignments = plan.matchedColumns
          .filter((column) => column.sourceIndex >= 0)
          .map((column) => {
            const value = valueOf(column, after);
            return `${column.sqlName}=${large?.stored(column, value) ?? column.literal(value)}`;
          });
        return `UPDATE ${plan.target} SET ${assignments.join(",")} ${oneRowText(plan, before, large)}`;
      },
      plan.cascadesUpdates,
    );
    this.run(updateChecks(plan, before, after));
  }

  patch(plan: TablePlan, before: Row, patch: PartialRow): void {
    this.#change(plan, (large) => patchStatement(plan, before, patch, large), plan.cascadesUpdates);
    this.run(updateChecks(plan, before, patch));
    if (patch.jsonEdits !== undefined) this.run(documentChecks(plan, patched(before, patch), patch));
  }

  run(statements: readonly ByteString[]): void {
    if (statements.length === 0) return;
    this.#close();
    this.#statements.push(...statements);
  }

  end(): ByteString[] {
    this.#close();
    if (this.#isChecked) this.#statements.push("SET foreign_key_checks = 0");
    return this.#statements;
  }

  #change(plan: TablePlan, print: (large: LargeValues | null) => ByteString, isChecked: boolean): void {
    this.#close();
    const statement = print(null);
    if (statement.length <= this.#limits.packetBytesMax - packetBytesSpare) return this.#write(plan, [statement], isChecked);
    const large = new LargeValues(this.#limits.packetBytesMax);
    const short = print(large);
    this.#write(plan, large.around(short), isChecked);
  }

  #close(): void {
    const plan = this.#plan;
    if (this.#rows > 0 && plan !== null) {
      this.#write(plan, [`${this.#verb} INTO ${plan.target} ${plan.columnList} VALUES ${this.#text}`], false);
    }
    this.#text = "";
    this.#rows = 0;
  }

  #write(plan: TablePlan, statements: readonly ByteString[], isChecked: boolean): void {
    if (isChecked !== this.#isChecked) this.#statements.push(`SET foreign_key_checks = ${isChecked ? 1 : 0}`);
    this.#isChecked = isChecked;
    const session = sessionFor(plan);
    if (session !== null) this.#statements.push(session.before);
    for (const statement of statements) this.#statements.push(statement);
    if (session !== null) this.#statements.push(session.after);
  }
}
