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

/** As SHOW VARIABLES prints it. */
export function sessionValue(state: SessionState, name: VariableName): string {
  const currentDatabase = () => state.service.catalog.schema.database(state.database ?? "");
  switch (name) {
    case "character_set_database":
      return currentDatabase()?.charset ?? state.variables.get("character_set_server");
    case "collation_database":
      return currentDatabase()?.collation ?? state.variables.get("collation_server");
    case "error_count":
      return String(state.previousDiagnostics.errorCount);
    case "warning_count":
      return String(state.previousDiagnostics.count);
    case "last_insert_id":
      return String(state.lastInsertId);
    case "timestamp":
      return (nowMicros(state) / 1e6).toFixed(6);
    default:
      return state.variables.get(name);
  }
}

export function nowMicros({ variables, service }: SessionState): number {
  return Math.round(variables.number("timestamp") * 1e6 || service.world.clock.nowMs() * 1000);
}
