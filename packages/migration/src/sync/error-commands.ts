/** `binlog skip | replace | inject | revert | list`: instructions for the statement that stopped a unit. */
import { isCodedError, type World } from "@skein/base";
import {
  formatPosition,
  type Position,
  parsePosition,
  parseStatements,
  type QueryEvent,
  statementSchema,
  statementTables,
} from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { asCodedError, dmErrors, handlingOf, isServerFault } from "../errors.ts";
import { binlogWords } from "../shard/core/verdict.ts";
import { duplicateIn } from "../target/target-errors.ts";
import { excerpt } from "./core/excerpt.ts";
import { type OperatorStore, Operators } from "./core/operators.ts";
import { keyOf } from "./rows/core/table-key.ts";

export interface OperatorCommand {
  readonly op: "Skip" | "Replace" | "Revert" | "Inject" | "List";
  /** `mysql-bin.000001:3270`; "" is the place of the present error. */
  readonly binlogPos: string;
  readonly sqls: readonly string[];
}

/** A statement that is being carried out, and where it begins. */
export interface StatementAtHand {
  readonly event: QueryEvent;
  readonly start: Position;
}

/** Instructions outlast a unit, because the one that follows a failed one needs them. A later task of the same name has its own. */
const operatorsOfWorld = new WeakMap<World, Map<string, { readonly startId: number; readonly operators: Operators }>>();

export function operatorsOf(world: World, config: Pick<SubtaskConfig, "name" | "sourceId">, startId = 0): Operators {
  let all = operatorsOfWorld.get(world);
  if (all === undefined) {
    all = new Map();
    operatorsOfWorld.set(world, all);
  }
  const key = keyOf(config.name, config.sourceId);
  const known = all.get(key);
  const operators = known?.startId === startId ? known.operators : new Operators();
  all.set(key, { startId, operators });
  return operators;
}

interface InstructedStream {
  readonly world: World;
  readonly config: Pick<SubtaskConfig, "name" | "sourceId">;
  readonly startId?: number | undefined;
  readonly instructions?: OperatorStore | undefined;
}

/** With those that an earlier worker has saved. */
export function restoredOperators({ world, config, startId, instructions }: InstructedStream): Operators {
  const operators = operatorsOf(world, config, startId);
  const saved = instructions?.take(config.sourceId) ?? null;
  if (saved !== null) operators.restore(saved);
  return operators;
}

/** Returns the text to display, once the instruction is saved. */
export async function instruct(stream: InstructedStream, command: OperatorCommand, flavor: "mysql" | "mariadb"): Promise<string> {
  const { sourceId } = stream.config;
  const operators = restoredOperators(stream);
  const answer = runOperatorCommand(operators, command, { sourceId, flavor });
  if (command.op !== "List") await stream.instructions?.save(sourceId, operators.list());
  return answer;
}

/** Returns the text to display. */
export function runOperatorCommand(
  operators: Operators,
  { op, binlogPos, sqls }: OperatorCommand,
  source: { readonly sourceId: string; readonly flavor: "mysql" | "mariadb" },
): string {
  if (op === "List") return operators.listJson();
  const trouble = binlogPos === "" ? operators.trouble : { position: parsePosition(binlogPos), isDdl: true };
  if (trouble === null) throw dmErrors.syncClosed([`source '${source.sourceId}' has no error`]);
  const { position, isDdl } = trouble;
  if (!isDdl && op !== "Revert") {
    throw dmErrors.syncClosed(["only DDL errors can be handled this way; for other errors, fix the cause and use `resume-task`"]);
  }
  switch (op) {
    case "Revert":
      if (!operators.revert(position)) throw dmErrors.operatorMissing([formatPosition(position)]);
      return "";
    case "Skip":
      operators.set({ kind: "skip", position, sqls: [] });
      return "";
    case "Replace":
    case "Inject":
      checkSqls(sqls, source.flavor);
      operators.set({ kind: op === "Replace" ? "replace" : "inject", position, sqls });
      return "";
  }
}

function checkSqls(sqls: readonly string[], flavor: "mysql" | "mariadb"): void {
  const statements = parseStatements(sqls.join(";\n"), { flavor });
  if (statements.length === 0) throw dmErrors.operatorNotDdl([]);
  for (const statement of statements) {
    if (statement.kind === "other") throw dmErrors.operatorNotDdl([]);
    const hasSchemas = statementTables(statement).every(({ schema }) => schema !== undefined);
    if (!hasSchemas && statementSchema(statement) === undefined) throw dmErrors.operatorNoSchema([excerpt(sqls.join("; "))]);
  }
}

/** Rows that were copied after a statement may break a key that the source had only for a while. */
const refusedKeyAdvice = (where: string) =>
  `Please keep rows that a source has too: if the source has dropped this key since, use \`dmctl binlog skip ${where}\`, or \`binlog replace\` with the rest of the statement. Otherwise remove the conflicting row from the target, then \`resume-task\`.`;

/** With the place in the binlog, so that the operator can name it. */
export function withPlace(error: unknown, current: StatementAtHand | null, subtask: Pick<SubtaskConfig, "name" | "sourceId">): unknown {
  // Unlike 36061, this is tried again.
  if (current !== null && !isCodedError(error) && isServerFault(error))
    return withPlace(dmErrors.databaseDriver([], error), current, subtask);
  if (!isCodedError(error)) return current === null ? asCodedError(error) : dmErrors.ddlJob([excerpt(current.event.sql)], error);
  if (current === null) return error;
  const place = (position: Position) => `[position: ${formatPosition(position)}, gtid-set: ${position.gtidSet?.toString() ?? ""}]`;
  // Without a source, the command would also skip what holds up the task's other sources.
  const where = binlogWords(subtask.name, subtask.sourceId, `${current.start.file}:${current.start.offset}`);
  const advice = error.workaround === "" && duplicateIn(error) !== null ? refusedKeyAdvice : handlingOf(error.code).adviceAt;
  return error.with({
    workaround: advice?.(where) ?? error.workaround,
    annotate: `startLocation: ${place(current.start)}, endLocation: ${place(current.event.end)}, origin SQL: [${excerpt(current.event.sql)}]`,
  });
}
