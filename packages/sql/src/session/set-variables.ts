/** SET. Every value is computed and checked before any is assigned. */
import { type ConstantExpression, collationNamed, collationOfCharset, toInteger } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { sessionErrors } from "./errors.ts";
import { evaluate, setUserVariable, textOf } from "./evaluate.ts";
import { sessionValue } from "./read-variable.ts";
import type { Request } from "./request.ts";
import type { SessionState } from "./session-state.ts";
import { endTransaction } from "./transaction-control.ts";
import { definitions, type VariableName, variableNamed } from "./variables/definitions.ts";
import type { Assignment } from "./variables/global-variables.ts";

type Scope = "global" | "session";
/** `next` lasts for one transaction. */
type Assignments = Record<Scope | "next", Assignment[]>;

const transactionVariables: readonly VariableName[] = ["transaction_isolation", "transaction_read_only"];

export async function setVariables(state: SessionState, request: Request, items: readonly Ast.SetItem[]): Promise<void> {
  const expressions: Ast.Expression[] = items.flatMap((item) =>
    item.kind === "variable" && item.value.kind !== "default" ? [item.value] : [],
  );
  const results = await evaluate(state, request, expressions);
  const values = new Map(expressions.map((expression, index) => [expression, results[index]]));
  const assignments: Assignments = { global: [], session: [], next: [] };
  const userValues: [string, ConstantExpression][] = [];
  for (const item of items) {
    if (item.kind !== "variable") {
      assignments.session.push(...charsetAssignments(state, item));
      continue;
    }
    const { variable } = item;
    const value = values.get(item.value);
    if (variable.kind === "systemVariable") {
      const name = variableNamed(variable.name);
      const scope = variable.scope ?? (transactionVariables.includes(name) ? "next" : "session");
      assignments[scope].push(...checked(state, variable.scope ?? "session", name, value && textOf(state, value)));
    } else if (value === undefined) throw sessionErrors.wrongValue(`@${variable.name}`, "DEFAULT");
    else userValues.push([variable.name, value]);
  }
  await assign(state, assignments);
  for (const [name, value] of userValues) setUserVariable(state, name, value);
}

export async function setTransaction(
  state: SessionState,
  { scope, isolation, readOnly }: Extract<Ast.Statement, { kind: "setTransaction" }>,
): Promise<void> {
  const assignments = [
    ...(isolation === undefined ? [] : checked(state, scope ?? "session", "transaction_isolation", isolation)),
    ...(readOnly === undefined ? [] : checked(state, scope ?? "session", "transaction_read_only", String(readOnly))),
  ];
  await assign(state, { global: [], session: [], next: [], [scope ?? "next"]: assignments });
}

/** `given` is undefined for DEFAULT. */
function checked(state: SessionState, scope: Scope, name: VariableName, given: string | null | undefined): Assignment[] {
  const { accept, initial, isNullable, scope: onlyScope = scope } = definitions[name];
  if (accept === undefined || (name === "character_set_database" && scope === "global")) throw sessionErrors.variableIs(name, "read only");
  if (onlyScope !== scope) throw scope === "global" ? sessionErrors.sessionVariable(name) : sessionErrors.globalVariable(name);
  if (scope === "global") state.access.require("SUPER");
  if (given === null && !isNullable) throw sessionErrors.wrongValue(name, "NULL");
  const fallback = scope === "global" ? initial : state.service.globals.get(name);
  const value = given === null ? "" : accept(given ?? fallback, name, state.warn);
  if (name === "transaction_isolation" && value === "READ-UNCOMMITTED") state.warn(sessionErrors.readsCommitted());
  if (name === "tidb_snapshot") state.service.snapshots.find(value);
  if (name === "require_secure_transport" && value === "ON" && state.peer.cipher === null) throw sessionErrors.wouldLockOut();
  return [[name, value], ...implied(name, value)];
}

/** A character set and its collation change together. */
function implied(name: VariableName, value: string): Assignment[] {
  for (const level of ["connection", "server"] as const) {
    if (name === `character_set_${level}`) return [[`collation_${level}`, collationOfCharset(value).name]];
    if (name === `collation_${level}`) return [[`character_set_${level}`, collationNamed(value).charset]];
  }
  return [];
}

function charsetAssignments(state: SessionState, item: Exclude<Ast.SetItem, { kind: "variable" }>): Assignment[] {
  const { charset, name: usual } = collationOfCharset(item.charset?.toLowerCase() ?? state.service.globals.get("character_set_client"));
  const collation = collationNamed(
    item.kind === "names" ? (item.collation?.toLowerCase() ?? usual) : sessionValue(state, "collation_database"),
  );
  if (item.kind === "names" && collation.charset !== charset) throw sessionErrors.collationMismatch(collation.name, charset);
  return [
    ["character_set_client", charset],
    ["character_set_results", charset],
    ["character_set_connection", collation.charset],
    ["collation_connection", collation.name],
  ];
}

async function assign(state: SessionState, { global, session, next }: Assignments): Promise<void> {
  const { service, variables } = state;
  if (next.length > 0) {
    if (state.isInTransaction) throw sessionErrors.inTransaction();
    state.nextTraits = new Map([...(state.nextTraits ?? []), ...next]);
  }
  if (global.length > 0) await service.globals.store(global);
  for (const [name, value] of session) {
    if (name === "autocommit" && value === "ON" && !variables.isOn(name)) await endTransaction(state, "commit");
    if (name === "last_insert_id") state.lastInsertId = toInteger(BigInt(value));
    if (name === "tidb_snapshot" && value !== variables.get(name)) {
      await endTransaction(state, "commit");
      state.position = service.snapshots.find(value);
    }
    if (state.nextTraits?.has(name) && !next.some(([other]) => other === name))
      state.nextTraits = new Map([...state.nextTraits, [name, value]]);
    variables.set(name, value);
  }
}
