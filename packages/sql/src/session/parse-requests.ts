/** From the text that a client sends to statements that can run. */
import { bindLiteral, constant, fromCharset, nullType, toCharset } from "@skein/expression";
import { type Ast, type ByteString, createLexer, parseSql, SqlParseError, statementShape } from "@skein/mysql";
import { sessionErrors } from "./errors.ts";
import { isPlanned, planOf } from "./plan-statement.ts";
import type { PreparedStatement } from "./prepared-statements.ts";
import type { Request, Statement } from "./request.ts";
import type { SessionState } from "./session-state.ts";
import { contextOf } from "./statement-context.ts";

const parametersMax = 65_535;

/** A text that holds only comments succeeds without doing anything. */
const nothing: Ast.ParsedStatement = {
  statement: { kind: "set", items: [] },
  parameterCount: 0,
  text: "",
  last: true,
  ignored: [],
  end: 0,
};

/** Each request must have run before the next one is taken. */
export function parseRequests(state: SessionState, text: ByteString, allowsMany: boolean): Iterable<Request> {
  const cached = cachedRequest(state, text);
  return cached === undefined ? parseEach(state, text, allowsMany) : [cached];
}

export function prepareStatement(state: SessionState, text: ByteString): PreparedStatement {
  const statement = cachedStatement(state, text);
  const { parameterCount, statement: tree } = statement.parsed;
  if (parameterCount > parametersMax) throw sessionErrors.tooManyParameters();
  if (["prepare", "execute", "deallocate", "loadData"].includes(tree.kind)) throw sessionErrors.notPreparable();
  const { database } = state;
  const request = { statement, database, text, parameters: Array.from({ length: parameterCount }, () => constant(null, nullType)) };
  const columns = isPlanned(tree) && tree.kind !== "do" ? planOf(state, request, contextOf(state, request)).columns : [];
  return { statement, database, parameterCount, columns };
}

export function fromClientCharset(state: SessionState, text: ByteString): ByteString {
  return recode(text, dialectOf(state), fromCharset);
}

/** The settings that decide how a client's text is read. */
const dialectOf = ({ variables }: SessionState) => ({
  clientCharset: variables.settings.clientCharset,
  sqlMode: variables.get("sql_mode"),
});

/** Leaves out strings that name their own character set, as in `_binary'…'`. */
function recode(
  text: ByteString,
  { clientCharset, sqlMode }: ReturnType<typeof dialectOf>,
  convert: (text: ByteString, charset: string) => ByteString,
): ByteString {
  if (clientCharset !== "latin1" || !/[\x80-\xff]/.test(text)) return text;
  const lexer = createLexer(text, { flavor: "mysql", sqlMode });
  let converted = "";
  let doneEnd = 0;
  try {
    for (let before = lexer.next(), token = lexer.next(); token.kind !== "end"; before = token, token = lexer.next()) {
      if (token.kind !== "string" || !/^_(BINARY|LATIN1|UTF8(MB[34])?)$/.test(before.keyword)) continue;
      converted += convert(text.slice(doneEnd, token.start), clientCharset) + text.slice(token.start, token.end);
      doneEnd = token.end;
    }
  } catch {
    // The parser meets the same error, and reports it after the statements before it have run.
  }
  return converted + convert(text.slice(doneEnd), clientCharset);
}

/** Statements that differ only in their literals share a syntax tree and its plans. */
function cachedRequest(state: SessionState, text: ByteString): Request | undefined {
  const shaped = statementShape(text, state.variables.get("sql_mode"));
  if (shaped === undefined) return undefined;
  try {
    const parameters = shaped.literals.map((literal) => bindLiteral(literal, state.variables.settings.connectionCollation));
    return { statement: cachedStatement(state, shaped.shape), parameters, database: state.database, text };
  } catch (error) {
    // A syntax error must quote what the client wrote.
    if (error instanceof SqlParseError) return undefined;
    throw error;
  }
}

function cachedStatement({ service, variables }: SessionState, text: ByteString): Statement {
  const sqlMode = variables.get("sql_mode");
  return service.statements.get(text, sqlMode, () => {
    const [parsed] = parseSql(text, sqlMode);
    if (parsed === undefined) throw sessionErrors.emptyQuery();
    if (!parsed.last) throw sessionErrors.severalStatements();
    return parsed;
  });
}

function* parseEach(state: SessionState, text: ByteString, allowsMany: boolean): Generator<Request> {
  if (!/[^\s;]/.test(text)) throw sessionErrors.emptyQuery();
  const requestOf = (parsed: Ast.ParsedStatement): Request => ({
    statement: { parsed, plans: [] },
    parameters: [],
    database: state.database,
    text: parsed.text,
  });
  const engineStatement = state.service.engine.extension.statement(text);
  if (engineStatement !== null) return yield { ...requestOf(nothing), text, engineStatement };
  for (const parsed of parseScript(state, text)) {
    if (!parsed.last && !allowsMany) throw sessionErrors.severalStatements();
    if (parsed.parameterCount > 0) throw sessionErrors.unboundParameter();
    yield requestOf(parsed);
    if (parsed.last) return;
  }
  yield requestOf(nothing);
}

/** A statement such as SET NAMES changes how the rest of the text is read. */
function* parseScript(state: SessionState, script: ByteString): Generator<Ast.ParsedStatement> {
  for (let rest = script; rest !== "";) {
    const [text, before] = [rest, dialectOf(state)];
    rest = "";
    for (const parsed of parseSql(text, before.sqlMode)) {
      yield parsed;
      const after = dialectOf(state);
      if (after.clientCharset === before.clientCharset && after.sqlMode === before.sqlMode) continue;
      rest = recode(recode(text.slice(parsed.end), before, toCharset), after, fromCharset);
      break;
    }
  }
}
