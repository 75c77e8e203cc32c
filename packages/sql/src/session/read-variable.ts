import {
  bigintType,
  type ConstantExpression,
  coercibility,
  constant,
  encodeUtf8,
  nullType,
  numberLiteral,
  stringType,
} from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { sessionErrors } from "./errors.ts";
import type { SessionState } from "./session-state.ts";
import { definitions, type VariableName, variableNamed } from "./variables/definitions.ts";

const textType = { ...stringType(1024), coercibility: coercibility.system };

export function readVariable(state: SessionState, variable: Ast.UserVariable | Ast.SystemVariable): ConstantExpression {
  if (variable.kind === "userVariable") return state.client.userVariables.get(variable.name) ?? constant(null, nullType);
  const name = variableNamed(variable.name);
  const { type, scope, isNullable } = definitions[name];
  if (variable.scope === "global" && scope === "session") throw sessionErrors.variableIs(name, "SESSION");
  const text = variable.scope === "global" ? state.service.globals.get(name) : sessionValue(state, name);
  if (type === "boolean") return constant(text === "ON" ? 1 : 0, bigintType);
  if (type === "integer" || name === "timestamp") return numberLiteral(text);
  return constant(isNullable && text === "" ? null : encodeUtf8(text), textType);
}

const currentDatabase = ({ service, database }: SessionState) => service.catalog.schema.database(database ?? "");

const computedValues: Partial<Record<VariableName, (state: SessionState) => string>> = {
  character_set_database: (state) =>
    state.variables.settings.databaseCharset ?? currentDatabase(state)?.charset ?? state.variables.get("character_set_server"),
  collation_database: (state) => currentDatabase(state)?.collation ?? state.variables.get("collation_server"),
  error_count: (state) => String(state.previousDiagnostics.errorCount),
  warning_count: (state) => String(state.previousDiagnostics.count),
  last_insert_id: (state) => String(state.lastInsertId),
  timestamp: (state) => (nowMicros(state) / 1e6).toFixed(6),
};

/** As SHOW VARIABLES prints it. */
export function sessionValue(state: SessionState, name: VariableName): string {
  return computedValues[name]?.(state) ?? state.variables.get(name);
}

export function nowMicros({ variables, service }: SessionState): number {
  return Math.round(variables.number("timestamp") * 1e6 || service.world.clock.nowMs() * 1000);
}
