import type { World } from "@skein/base";
import { defaultEvalSettings, encodeUtf8, notSupported, type SessionFunctions } from "@skein/expression";
import type { Schema } from "../../catalog/schema.ts";
import type { SessionContext } from "../../context/context.ts";
import { fullAccess } from "../../context/full-access.ts";
import type { Engine } from "../../engine/engine.ts";
import type { Job } from "../job.ts";

interface Surroundings {
  readonly world: World;
  readonly engine: Engine;
  readonly schema: Schema;
  readonly signal: AbortSignal;
  readonly spillFolder: string;
}

function needsSession(): never {
  throw notSupported("filling a table with a value that depends on the session");
}

/** Stands in for the session that submitted a job, which may be on a server that has died. */
export function jobContext(job: Job, surroundings: Surroundings): SessionContext {
  const sqlMode = new Set(job.settings.sqlMode);
  const evaluation = {
    ...defaultEvalSettings,
    timeZone: job.settings.timeZone,
    nowMicros: job.nowMicros ?? job.startedAtMs * 1000,
    noZeroDate: sqlMode.has("NO_ZERO_DATE"),
    noZeroInDate: sqlMode.has("NO_ZERO_IN_DATE"),
    allowInvalidDates: sqlMode.has("ALLOW_INVALID_DATES"),
    errorForDivisionByZero: sqlMode.has("ERROR_FOR_DIVISION_BY_ZERO"),
    parameters: [],
    warn() {},
    session: sessionFunctions(surroundings.world),
  };
  return {
    ...surroundings,
    database: null,
    settings: { ...job.settings, sqlMode, selectRowsMax: null },
    access: fullAccess,
    parameterTypes: [],
    variable: needsSession,
    virtualTable: () => undefined,
    text: encodeUtf8(job.sql),
    evaluation,
    client: {
      countsFoundRows: false,
      userVariables: new Map(),
      warningCount: () => 0,
      readFile: needsSession,
      callLockFunction: needsSession,
    },
  };
}

function sessionFunctions(world: World): SessionFunctions {
  return {
    database: needsSession,
    user: needsSession,
    currentUser: needsSession,
    version: needsSession,
    connectionId: needsSession,
    lastInsertId: needsSession,
    rowCount: needsSession,
    foundRows: needsSession,
    setLastInsertId() {},
    clockMicros: () => Math.round(world.clock.nowMs() * 1000),
    random: () => world.random.float(),
  };
}
