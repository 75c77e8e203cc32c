/** Functions that describe the session or a type, and those that draw random numbers. */
import { type Random, seededRandom } from "@skein/base";
import { charsetOf } from "../collations/collation.ts";
import { notSupported } from "../sql-error.ts";
import { derivationOf } from "../values/common-type.ts";
import type { EvalContext, SessionFunctions } from "../values/eval-context.ts";
import { bigintType, coercibility, doubleType, type SqlType, stringType, unsignedType } from "../values/sql-type.ts";
import { encodeUtf8, type Value } from "../values/value.ts";
import type { Evaluator } from "./expression.ts";
import { asBits } from "./readers.ts";
import { generatedText } from "./result-types.ts";
import { type FunctionTable, type Operand, oncePerContext, optional, type SqlFunction, scalar, typeAt } from "./sql-function.ts";

const systemText = stringType(288, "utf8mb3_general_ci", coercibility.system);

export function sessionOf({ session }: EvalContext): SessionFunctions {
  if (session === undefined) throw notSupported("session functions in an expression that is evaluated in the background");
  return session;
}

function ofSession(type: SqlType, read: (session: SessionFunctions) => Value): SqlFunction {
  const evaluate: Evaluator = (_row, context) => {
    const value = read(sessionOf(context));
    return typeof value === "string" ? encodeUtf8(value) : value;
  };
  return { arity: [0, 0], varies: "session", type, compile: () => evaluate };
}

function ofType(type: SqlType, describe: (type: SqlType) => Value): SqlFunction {
  return { arity: [1, 1], type, compile: (args) => () => describe(typeAt(args, 0)) };
}

/** A constant seed starts a sequence for the statement; one that depends on the row starts a new sequence each time. */
function randomSequence(seed: Operand): Evaluator {
  const input = asBits(seed);
  const start: Evaluator<Random> = (row, context) => seededRandom(0, `${input(row, context) ?? 0}`);
  const stream = seed.isFixed ? oncePerContext(start) : start;
  return (row, context) => stream(row, context).float();
}

/** Version 4, so that servers need no coordination. */
function randomUuid(session: SessionFunctions): string {
  const digit = (first: number, count: number) => (first + Math.floor(session.random() * count)).toString(16);
  return "xxxxxxxx-xxxx-4xxx-vxxx-xxxxxxxxxxxx".replace(/[xv]/g, (place) => (place === "v" ? digit(8, 4) : digit(0, 16)));
}

export const informationFunctions: FunctionTable = {
  database: ofSession(systemText, (session) => session.database()),
  user: ofSession(systemText, (session) => session.user()),
  current_user: ofSession(systemText, (session) => session.currentUser()),
  version: ofSession(systemText, (session) => session.version()),
  tidb_version: ofSession(systemText, (session) => session.version()),
  current_role: ofSession(systemText, () => "NONE"),
  connection_id: ofSession(unsignedType, (session) => session.connectionId()),
  row_count: ofSession(bigintType, (session) => session.rowCount()),
  found_rows: ofSession(bigintType, (session) => session.foundRows()),
  last_insert_id: {
    ...scalar([optional(asBits)], unsignedType, ([id], context) => {
      if (id !== undefined) sessionOf(context).setLastInsertId(id);
      return id ?? sessionOf(context).lastInsertId();
    }),
    varies: "session",
  },
  uuid: { ...ofSession(generatedText(36), randomUuid), varies: "call" },
  rand: {
    arity: [0, 1],
    varies: "call",
    type: doubleType,
    compile: ([seed]) => (seed === undefined ? (_row, context) => sessionOf(context).random() : randomSequence(seed)),
  },
  charset: ofType(systemText, charsetOf),
  collation: ofType(systemText, (type) => type.collation),
  coercibility: ofType(bigintType, (type) => derivationOf(type).coercibility),
};
