import type { SessionContext } from "../context/context.ts";
import { virtualTable } from "../introspection/virtual-table.ts";
import { nowMicros, readVariable } from "./read-variable.ts";
import type { Request } from "./request.ts";
import type { SessionState } from "./session-state.ts";
import { sessionTable } from "./session-tables.ts";

export function contextOf(state: SessionState, { database, parameters, text }: Request): SessionContext {
  const { world, engine, catalog, spillFolder } = state.service;
  const { settings } = state.variables;
  return {
    schema: catalog.schema,
    database,
    settings,
    access: state.access,
    parameterTypes: parameters.map(({ type }) => type),
    variable: (variable) => readVariable(state, variable),
    virtualTable: (inDatabase, name) => sessionTable(state, inDatabase, name) ?? virtualTable(inDatabase, name, engine),
    world,
    engine,
    text,
    evaluation: {
      timeZone: settings.timeZone,
      nowMicros: nowMicros(state),
      strict: false,
      noZeroDate: settings.sqlMode.has("NO_ZERO_DATE"),
      noZeroInDate: settings.sqlMode.has("NO_ZERO_IN_DATE"),
      allowInvalidDates: settings.sqlMode.has("ALLOW_INVALID_DATES"),
      errorForDivisionByZero: settings.sqlMode.has("ERROR_FOR_DIVISION_BY_ZERO"),
      parameters: parameters.map(({ value }) => value),
      warn: state.warn,
      session: state.functions,
    },
    signal: state.interruption.signal,
    spillFolder,
    client: state.client,
  };
}
