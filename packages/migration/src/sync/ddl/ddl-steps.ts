/**
 * Each DDL takes effect once. The target cannot change a structure and a checkpoint in one transaction, so each step first records its
 * number and the definitions of the affected tables. A worker that finds a record for its statement compares them: if they have changed,
 * the step has run. A step that the target refuses is recorded without them, since the operator's remedy may change them too.
 *
 *   record (place, step, before) → DDL in the target → … → checkpoint after the statement
 */

import { hexDigest } from "@skein/base";
import { type DdlStatement, type Position, type QueryEvent, quoteIdentifier, quoteTable, type TableDefinition } from "@skein/mysql";
import { withoutNextNumber } from "../../copy/core/counter-text.ts";
import { classifyTargetErrno } from "../../target/core/classify.ts";
import { bytesOf, metaTableOptions, textLiteral, textOf } from "../../target/core/meta-tables.ts";
import { type JobWaiter, untilJobsEnd } from "../../target/ddl-jobs.ts";
import type { Target } from "../../target/target.ts";
import { isMissingTable, refusalIn } from "../../target/target-errors.ts";
import type { OperatorKind } from "../core/operators.ts";
import { tryCreateTable } from "./core/logged-statement.ts";
import type { PlaceName } from "./core/written-statement.ts";

/** By name: the CREATE statement, or null where there is no such table. */
type Look = Readonly<Record<string, string | null>>;

interface StepRecord {
  readonly place: string;
  readonly step: number;
  readonly before: Look;
  /** The earlier steps that ended as `wasThere`, which decides the steps that follow them. */
  readonly skipped: readonly number[];
}

export interface Step {
  /** In the target: all whose structure or name changes. */
  readonly tables: readonly PlaceName[];
  /** Its rows are exchanged with a partition's, or its values between columns, which its definition may not reveal. */
  readonly exchanged?: PlaceName | undefined;
  /** Safe to repeat until the next step begins: DROP, TRUNCATE and statements about schemas. */
  readonly isRepeatable: boolean;
  /** `hasRun` is consulted if the connection is lost. Returns false if the target already has the change. */
  readonly execute: (hasRun: (signal: AbortSignal) => Promise<boolean>) => Promise<boolean>;
}

/**
 * Errors meaning that the target may already have the change, from another source of the same table. 1507 is excluded: a missing
 * partition may exist under another name and still hold rows. 1066 occurs when both tables of a LIKE route to the same target.
 */
export const wasThereErrors: readonly number[] = [1007, 1008, 1050, 1051, 1054, 1060, 1061, 1066, 1068, 1091, 1176, 1517];

export type StepOutcome = "ran" | "ranBefore" | "wasThere";

/** By GTID if there is one: another server of a group has the same transactions at other offsets. */
export function statementKey({ end: { file, offset, gtidSet } }: QueryEvent): string {
  return gtidSet === null ? `${file}:${offset}` : gtidSet.toString();
}

/** Removes what has made the target refuse a step of the statement that ends there. Returns whether there was anything. */
export type MakeWay = (error: unknown, tables: readonly PlaceName[], end: Position, signal: AbortSignal) => Promise<boolean>;

export class DdlSteps {
  readonly #waiter: JobWaiter;
  readonly #makeWay: MakeWay;
  #end: Position | null = null;
  readonly #target: Target;
  readonly #table: string;
  /** The previous run's, by the id of their row. */
  readonly #records = new Map<string, StepRecord | null>();
  /** Numbers mean something only within one text, so each kind of instruction has a record of its own. */
  #instruction: OperatorKind | null = null;
  /** This run has begun another statement than the recorded one. */
  #hasMovedOn = false;
  #place = "";
  #next = 0;
  #skipped: number[] = [];

  constructor(waiter: JobWaiter & { readonly target: Target }, makeWay: MakeWay) {
    const { target } = waiter;
    this.#waiter = waiter;
    this.#makeWay = makeWay;
    this.#target = target;
    this.#table = target.metaTable("ddl_step");
  }

  get #id(): string {
    return this.#instruction === null ? this.#target.sourceId : `${this.#target.sourceId} ${this.#instruction}`;
  }

  /** The previous run's, if it is of the current statement. */
  get #record(): StepRecord | null {
    const record = this.#records.get(this.#id);
    if (record?.place === this.#place) return record;
    const isPassed = this.#instruction !== null && record?.place.startsWith(`${this.#place} `) === true;
    return isPassed ? { place: this.#place, step: Number.POSITIVE_INFINITY, before: {}, skipped: [] } : null;
  }

  /** A previous run started the current statement. */
  get isRepeat(): boolean {
    return this.#record !== null;
  }

  /** A previous run got as far as the next step. It has passed the checks before it, and the table may already have changed. */
  get hasPassedChecks(): boolean {
    return (this.#record?.step ?? -1) >= this.#next;
  }

  /** A table of the target as it was before the step that a previous run began; null if there is no readable record of it. */
  tableBefore(schema: string, name: string): TableDefinition | null {
    const text = this.#record?.before[quoteTable(schema, name)];
    return text == null ? null : tryCreateTable(`CREATE TABLE ${quoteIdentifier(name)} ${text}`, { schema, flavor: this.#target.flavor });
  }

  /** The steps that follow are those of this statement, or of one part of it. */
  async begin(event: QueryEvent, signal: AbortSignal, part = ""): Promise<void> {
    if (!this.#records.has(this.#id)) this.#records.set(this.#id, await this.#read(signal));
    this.#place = part === "" ? statementKey(event) : `${statementKey(event)} ${part}`;
    this.#end = event.end;
    this.#next = 0;
    this.#skipped = [];
  }

  /** The steps of `work` are those of an operator's statements. */
  async instructed<T>(kind: OperatorKind, event: QueryEvent, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    const own = [this.#instruction, this.#place, this.#next, this.#skipped] as const;
    this.#instruction = kind;
    try {
      await this.begin(event, signal);
      return await work();
    } finally {
      [this.#instruction, this.#place, this.#next, this.#skipped] = own;
    }
  }

  /** An operator's statement is known by its text and those before it, so a corrected instruction does not repeat what it shares. */
  noteStatement(statement: DdlStatement): void {
    if (this.#instruction === null) return;
    this.#place += ` ${hexDigest("sha256", Buffer.from(JSON.stringify(statement))).slice(0, 12)}`;
    this.#next = 0;
    this.#skipped = [];
  }

  async run(step: Step, signal: AbortSignal): Promise<StepOutcome> {
    const number = this.#next++;
    const outcome = (await this.#earlierOutcome(number, step, signal)) ?? (await this.#execute(number, step, signal));
    if (outcome === "wasThere") this.#skipped.push(number);
    return outcome;
  }

  /** Null if the step is still to run. */
  async #earlierOutcome(number: number, step: Step, signal: AbortSignal): Promise<StepOutcome | null> {
    const record = this.#record;
    if (record === null) return null;
    // A later step may have given its name to another table. A task that was set back may have created the table again.
    if (step.isRepeatable && (number >= record.step || this.#hasMovedOn)) return null;
    if (number < record.step) return record.skipped.includes(number) ? "wasThere" : "ranBefore";
    return number === record.step && (await this.#hasChanged(record.before, step, signal)) ? "ranBefore" : null;
  }

  async #hasChanged(before: Look, step: Step, signal: AbortSignal): Promise<boolean> {
    await untilJobsEnd(this.#waiter, step.tables, signal);
    return differs(before, await this.#look(step, signal));
  }

  async #execute(number: number, step: Step, signal: AbortSignal): Promise<StepOutcome> {
    const save = (before: Look) => this.#save({ place: this.#place, step: number, before, skipped: this.#skipped }, signal);
    const before = await this.#look(step, signal);
    this.#hasMovedOn ||= this.#instruction === null && !this.isRepeat;
    await save(before);
    const hasRun = async (within: AbortSignal) => !step.isRepeatable && (await this.#hasChanged(before, step, within));
    try {
      const isNew = await step.execute(hasRun).catch(async (error: unknown) => {
        if (this.#end === null || !(await this.#makeWay(error, step.tables, this.#end, signal))) throw error;
        return await step.execute(hasRun);
      });
      if (isNew) return "ran";
    } catch (error) {
      const refusal = refusalIn(error);
      // A refused statement has left no job to wait for.
      const isRefused = refusal !== null && classifyTargetErrno(refusal.errno) !== "lost";
      if (isRefused && (step.isRepeatable || !differs(before, await this.#look(step, signal)))) await save({});
      throw error;
    }
    await save({});
    return "wasThere";
  }

  async #read(signal: AbortSignal): Promise<StepRecord | null> {
    await this.#target.ensure(
      [
        `CREATE TABLE IF NOT EXISTS ${this.#table} (
  \`id\` varchar(64) NOT NULL,
  \`place\` text NOT NULL,
  \`step\` int NOT NULL,
  \`before\` longtext NOT NULL,
  PRIMARY KEY (\`id\`)
) ${metaTableOptions}`,
      ],
      signal,
    );
    const id = textLiteral(this.#id);
    const { rows } = await this.#target.query(`SELECT place, step, \`before\` FROM ${this.#table} WHERE id = ${id}`, signal);
    const [row] = rows;
    if (row === undefined) return null;
    // Names of tables are quoted, so none is `skipped`.
    const { skipped = [], ...before } = JSON.parse(textOf(row[2] ?? "{}")) as Look & { readonly skipped?: readonly number[] };
    return { place: textOf(row[0] ?? ""), step: Number(row[1]), before, skipped };
  }

  async #save({ place, step, before, skipped }: StepRecord, signal: AbortSignal): Promise<void> {
    const state = JSON.stringify(skipped.length === 0 ? before : { ...before, skipped });
    const values = [textLiteral(this.#id), textLiteral(place), String(step), textLiteral(state)];
    const statement = `REPLACE INTO ${this.#table} (id, place, step, \`before\`) VALUES (${values.join(", ")})`;
    await this.#target.transaction([statement], { signal, repeat: () => [statement] });
  }

  async #look({ tables, exchanged, isRepeatable }: Step, signal: AbortSignal): Promise<Look> {
    const look: Record<string, string | null> = {};
    if (isRepeatable) return look;
    for (const { schema, name } of tables) {
      const text = await this.#firstValue(`SHOW CREATE TABLE ${bytesOf(quoteTable(schema, name))}`, signal);
      // The AUTO_INCREMENT counter can change when a server restarts, and the table's own name is already the key.
      look[quoteTable(schema, name)] = text == null ? null : withoutNextNumber(text).replace(/^[^(]*/, "");
    }
    if (exchanged !== undefined && !this.#target.isTiDB) {
      const table = bytesOf(quoteTable(exchanged.schema, exchanged.name));
      look["rows"] = await this.#firstValue(`CHECKSUM TABLE ${table}`, signal);
    }
    return look;
  }

  async #firstValue(sql: string, signal: AbortSignal): Promise<string | null> {
    try {
      const { rows } = await this.#target.query(sql, signal);
      const value = rows[0]?.[1];
      return value === null || value === undefined ? null : textOf(value);
    } catch (error) {
      if (isMissingTable(error)) return null;
      const refusal = refusalIn(error);
      // A table that cannot be opened, such as a MERGE table without its parts, is represented by its error.
      if (refusal !== null) return `error ${refusal.errno}`;
      throw error;
    }
  }
}

function differs(before: Look, now: Look): boolean {
  return Object.entries(before).some(([name, look]) => (now[name] ?? null) !== look);
}
