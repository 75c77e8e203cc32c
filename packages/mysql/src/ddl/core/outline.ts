/**
 * Finds a statement's type and the positions of its table names, which is enough to forward its text under other
 * names. Clauses are parsed only as far as they can contain a table name, so syntax from newer servers
 * passes through.
 */
import { type SqlDialectOptions, type Token, tokenize } from "./lexer.ts";

export type NameRole =
  /** The table, sequence or schema that the statement is about. */
  | "subject"
  /** A rename's new name. */
  | "newName"
  /** Gives its structure (LIKE), takes or gives rows (partitions), or is joined (UNION of a MERGE table). */
  | "like"
  | "exchanged"
  | "member"
  /** Of a foreign key. */
  | "referenced"
  /** In a default: NEXT VALUE FOR … */
  | "sequence"
  /** In OPTIMIZE TABLE or REPAIR TABLE. */
  | "maintained"
  /** `t.` before a column. */
  | "qualifier"
  /** Its own name; the table that it is on is the subject. */
  | "trigger";

export interface NameInText {
  readonly role: NameRole;
  /** Absent: the session's default schema. */
  readonly schema?: string;
  /** Empty when the name is that of a schema. */
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

/** An assignment of SET STATEMENT … FOR. */
export interface StatementVariable {
  /** Lower case, without `SESSION.` and such. */
  readonly name: string;
  /** `name = value` as written. */
  readonly text: string;
}

export interface StatementOutline {
  /** Lower case: `create table`, `create table like`, `alter table`, `drop sequence`, `rename table` …; `insert`, `set password` for others. */
  readonly what: string;
  readonly names: readonly NameInText[];
  /**
   * What the server reads after SET STATEMENT … FOR, for matching clauses: upper case, one space between tokens, and no comments. Literals,
   * quoted names and the names of tables are `?`.
   */
  readonly keywords: string;
  /** CREATE OR REPLACE, IF EXISTS, IF NOT EXISTS. */
  readonly orReplace: boolean;
  readonly ifExists: boolean;
  /** Whether the statement says TEMPORARY. */
  readonly isTemporary: boolean;
  /** Empty when there is no SET STATEMENT. */
  readonly variables: readonly StatementVariable[];
  /** The offset of the statement after SET STATEMENT … FOR; 0 without that prefix. */
  readonly bodyStart: number;
  /** The offset after the last token. Only comments can follow. */
  readonly end: number;
  /** The offset after CREATE TABLE's column list, where table options go; null without a list. */
  readonly optionsStart: number | null;
  /** A character set or a collation is among the table's options. */
  readonly saysCharset: boolean;
  /** The functions (upper case) and variables that the defaults of added columns use. */
  readonly defaultCalls: ReadonlySet<string>;
  /** Whether an added column has a default. */
  readonly addsDefault: boolean;
  /** Whether a column is declared AUTO_INCREMENT. */
  readonly saysAutoIncrement: boolean;
  /** CREATE TABLE with a query that fills it. */
  readonly hasQuery: boolean;
  /** The tokens of DATA DIRECTORY and INDEX DIRECTORY, for a new table and for partitions. The statement is valid without them. */
  readonly directories: readonly Pick<Token, "start" | "end">[];
}

const tableObjects = new Set(["TABLE", "TABLES", "DATABASE", "SCHEMA", "SEQUENCE", "INDEX"]);
const otherObjects = new Set([
  "VIEW",
  "TRIGGER",
  "PROCEDURE",
  "FUNCTION",
  "PACKAGE",
  "LIBRARY",
  "EVENT",
  "USER",
  "ROLE",
  "SERVER",
  "TABLESPACE",
  "LOGFILE",
  "INSTANCE",
  "RESOURCE",
  "CATALOG",
  "REFERENCE", // SPATIAL REFERENCE SYSTEM
]);
const modifiersMax = 60;

/** Returns null if the text is empty or only comments. Throws 36067 for invalid text. */
export function outlineStatement(text: string, options: SqlDialectOptions): StatementOutline | null {
  const tokens = tokenize(text, options);
  while (tokens.at(-1)?.text === ";" && tokens.at(-1)?.kind === "operator") tokens.pop();
  while (tokens[0]?.text === ";" && tokens[0].kind === "operator") tokens.shift();
  return tokens.length === 0 ? null : new Outliner(text, tokens, /\bORACLE\b/i.test(options.sqlMode ?? "")).outline();
}

/** Whether ALTER DATABASE continues with an option, and names no schema: `COMMENT 'x'`, but not `comment COMMENT 'x'`. */
export function isSchemaOption(keyword: string, next: string): boolean {
  if (/^(?:DEFAULT|CHARACTER|COLLATE|READ)$/.test(keyword)) return true;
  return /^(?:CHARSET|ENCRYPTION|COMMENT)$/.test(keyword) && !/^(?:DEFAULT|CHARACTER|CHARSET|COLLATE|ENCRYPTION|COMMENT|READ)$/.test(next);
}

class Outliner {
  readonly #text: string;
  readonly #tokens: readonly Token[];
  /** Functions that need no parentheses. */
  readonly #bareCalls: readonly string[];
  readonly #names: NameInText[] = [];
  #at = 0;
  #ifExists = false;

  constructor(text: string, tokens: readonly Token[], isOracleMode: boolean) {
    this.#bareCalls = ["CURRENT_USER", "CURRENT_ROLE", ...(isOracleMode ? ["SYSDATE"] : [])];
    this.#text = text;
    this.#tokens = tokens;
  }

  outline(): StatementOutline {
    let variables: StatementVariable[] = [];
    // Of several prefixes, the server applies only the last.
    for (let next = this.#variables(); next.length > 0; next = this.#variables()) variables = next;
    const bodyStart = variables.length === 0 ? 0 : (this.#tokens[this.#at]?.start ?? 0);
    const bodyAt = this.#at;
    const first = this.#afterAnalyze(bodyAt);
    const verb = this.#keyword(first);
    const head = ["CREATE", "ALTER", "DROP", "RENAME", "TRUNCATE"].includes(verb) ? this.#object(first) : null;
    const object = head?.object ?? "";
    let what = head === null ? verb.toLowerCase() : `${verb} ${object}`.toLowerCase();
    const second = this.#keyword(first + 1);
    if (verb === "SET" && /^(?:STATEMENT|PASSWORD|DEFAULT)$/.test(second)) what += ` ${second.toLowerCase()}`;
    let optionsStart: number | null = null;
    if (head !== null && tableObjects.has(object)) {
      what = what.replace("tables", "table").replace("schema", "database");
      this.#at = head.next;
      this.#exists();
      if (object === "INDEX") this.#tableAfterOn();
      else if (object === "DATABASE" || object === "SCHEMA") this.#schema(verb === "ALTER");
      else if (verb === "RENAME") this.#renames();
      else if (verb === "DROP") this.#list("subject");
      else {
        this.#name("subject");
        if (verb === "CREATE" && object === "TABLE") {
          const bracketed = this.#keyword(this.#at) === "(" && this.#keyword(this.#at + 1) === "LIKE";
          if (bracketed || this.#keyword(this.#at) === "LIKE") {
            what = "create table like";
            this.#at += bracketed ? 2 : 1;
            this.#name("like");
          } else optionsStart = this.#afterBrackets();
        }
        if (this.#keyword(this.#at) === "NOWAIT") this.#at++;
        else if (this.#keyword(this.#at) === "WAIT" && this.#tokens[this.#at + 1]?.kind === "number") this.#at += 2;
        this.#body(verb === "ALTER");
      }
    }
    if (verb === "OPTIMIZE" || verb === "REPAIR") this.#maintained(first + 1);
    if (verb === "CREATE" && object === "TRIGGER") this.#trigger(head?.next ?? first);
    return {
      what,
      names: this.#names,
      keywords: this.#keywords(bodyAt),
      orReplace: verb === "CREATE" && second === "OR",
      ifExists: this.#ifExists,
      isTemporary: head?.isTemporary ?? false,
      variables,
      bodyStart,
      end: this.#tokens.at(-1)?.end ?? 0,
      optionsStart,
      saysCharset: optionsStart !== null && this.#saysCharset(optionsStart),
      ...this.#addedDefaults(),
      hasQuery: what === "create table" && this.#hasQuery(head?.next ?? first),
      directories: this.#directories(verb === "CREATE"),
      saysAutoIncrement: this.#tokens.some(
        ({ kind, keyword }, at) =>
          kind === "word" && (keyword === "SERIAL" || (keyword === "AUTO_INCREMENT" && this.#keyword(at + 1) !== "=")),
      ),
    };
  }

  #keyword(at: number): string {
    const token = this.#tokens[at];
    return token === undefined || token.kind === "string" ? "" : token.keyword;
  }

  #keywords(from: number): string {
    const nameEnds = new Set(this.#names.map(({ end }) => end));
    return this.#tokens
      .slice(from)
      .map(({ end }, at) => (nameEnds.has(end) ? "" : this.#keyword(from + at)) || "?")
      .join(" ");
  }

  /** MariaDB's `ANALYZE [FORMAT = JSON] UPDATE …` runs the statement that it measures. */
  #afterAnalyze(at: number): number {
    if (this.#keyword(at) !== "ANALYZE" || /^(?:TABLES?|LOCAL|NO_WRITE_TO_BINLOG)$/.test(this.#keyword(at + 1))) return at;
    return at + (this.#keyword(at + 1) === "FORMAT" ? 4 : 1);
  }

  #variables(): StatementVariable[] {
    if (this.#keyword(this.#at) !== "SET" || this.#keyword(this.#at + 1) !== "STATEMENT") return [];
    const variables: StatementVariable[] = [];
    let from = this.#at + 2;
    let depth = 0;
    for (let at = from; at < this.#tokens.length; at++) {
      const keyword = this.#keyword(at);
      if (keyword === "(") depth++;
      else if (keyword === ")") depth--;
      if (depth > 0 || (keyword !== "," && keyword !== "FOR")) continue;
      variables.push(this.#variable(from, at));
      from = at + 1;
      if (keyword !== "FOR") continue;
      this.#at = from;
      return variables;
    }
    return [];
  }

  #variable(from: number, to: number): StatementVariable {
    const tokens = this.#tokens.slice(from, to);
    const equals = tokens.findIndex(({ text }) => text === "=" || text === ":=");
    const name = tokens[equals - 1]?.text ?? "";
    return { name: name.toLowerCase().replace(/^@@(?:\w+\.)?/, ""), text: this.#text.slice(tokens[0]?.start, tokens.at(-1)?.end) };
  }

  /** Looks past OR REPLACE, UNIQUE, DEFINER = … for the kind of object. */
  #object(first: number): { readonly object: string; readonly next: number; readonly isTemporary: boolean } | null {
    if (this.#keyword(first) === "TRUNCATE" && this.#keyword(first + 1) !== "TABLE")
      return { object: "TABLE", next: first + 1, isTemporary: false };
    let isTemporary = false;
    for (let at = first + 1; at <= first + modifiersMax && at < this.#tokens.length; at++) {
      const { kind, keyword } = this.#tokens[at] as Token;
      if (kind !== "word") continue;
      if (keyword === "TEMPORARY") isTemporary = true;
      if (tableObjects.has(keyword) || otherObjects.has(keyword)) return { object: keyword, next: at + 1, isTemporary };
    }
    return null;
  }

  #exists(): void {
    if (this.#keyword(this.#at) !== "IF") return;
    this.#at += this.#keyword(this.#at + 1) === "NOT" ? 3 : 2;
    this.#ifExists = true;
  }

  #isName(at: number): boolean {
    const kind = this.#tokens[at]?.kind;
    return kind === "word" || kind === "name";
  }

  /** Consumes `t`, `s.t` or `.t`. */
  #name(role: NameRole): boolean {
    const first = this.#at;
    if (this.#keyword(first) === ".") this.#at++;
    if (!this.#isName(this.#at)) {
      this.#at = first;
      return false;
    }
    const { start } = this.#tokens[first] as Token;
    let last = this.#tokens[this.#at] as Token;
    let schema: string | undefined;
    if (this.#keyword(this.#at + 1) === "." && this.#isName(this.#at + 2)) {
      schema = last.text;
      this.#at += 2;
      last = this.#tokens[this.#at] as Token;
    }
    this.#at++;
    this.#names.push({ role, ...(schema === undefined ? {} : { schema }), name: last.text, start, end: last.end });
    return true;
  }

  #list(role: NameRole): void {
    while (this.#name(role) && this.#keyword(this.#at) === ",") this.#at++;
  }

  /** With LOCAL or NO_WRITE_TO_BINLOG, the statement is not logged. */
  #maintained(at: number): void {
    if (!/^TABLES?$/.test(this.#keyword(at))) return;
    this.#at = at + 1;
    this.#list("maintained");
  }

  #schema(isAlter: boolean): void {
    const token = this.#tokens[this.#at];
    // ALTER DATABASE CHARACTER SET …: the session's default one.
    const isOption = isAlter && token?.kind === "word" && isSchemaOption(token.keyword, this.#keyword(this.#at + 1));
    if (token === undefined || isOption || !this.#isName(this.#at)) return;
    this.#names.push({ role: "subject", schema: token.text, name: "", start: token.start, end: token.end });
  }

  #tableAfterOn(): void {
    while (this.#at < this.#tokens.length && this.#keyword(this.#at) !== "ON") this.#at++;
    this.#at++;
    this.#name("subject");
  }

  #trigger(from: number): void {
    this.#at = from;
    this.#exists();
    this.#name("trigger");
    this.#tableAfterOn();
  }

  #renames(): void {
    while (this.#name("subject")) {
      while (this.#at < this.#tokens.length && this.#keyword(this.#at) !== "TO") this.#at++;
      this.#at++;
      this.#name("newName");
      if (this.#keyword(this.#at) !== ",") return;
      this.#at++;
    }
  }

  /** The table options after the column list. */
  #afterBrackets(): number | null {
    if (this.#keyword(this.#at) !== "(") return null;
    let depth = 0;
    for (let at = this.#at; at < this.#tokens.length; at++) {
      if (this.#keyword(at) === "(") depth++;
      if (this.#keyword(at) === ")" && --depth === 0) return (this.#tokens[at] as Token).end;
    }
    return null;
  }

  /** `ADD u … DEFAULT uuid()`, `ADD n … DEFAULT (1 + rand())`: of columns that a statement adds. */
  #addedDefaults(): Pick<StatementOutline, "defaultCalls" | "addsDefault"> {
    const starts: number[] = [];
    let depth = 0;
    let isAdded = false;
    for (let at = 0; at < this.#tokens.length; at++) {
      const keyword = this.#keyword(at);
      if (keyword === "(") depth++;
      else if (keyword === ")") depth--;
      else if (keyword === "ADD") isAdded = true;
      else if (depth === 0 && keyword === "," && this.#keyword(at + 1) !== "ADD") isAdded = false;
      else if (keyword === "DEFAULT" && isAdded) starts.push(at + 1);
    }
    const defaultCalls = new Set<string>();
    for (const start of starts) this.#callsFrom(start, defaultCalls);
    return { defaultCalls, addsDefault: starts.length > 0 };
  }

  #callsFrom(from: number, calls: Set<string>): void {
    let depth = 0;
    let openCases = 0;
    for (let at = from; at < this.#tokens.length; at++) {
      const token = this.#tokens[at] as Token;
      const { kind, keyword } = token;
      const hasArguments = kind === "word" && this.#keyword(at + 1) === "(";
      if (keyword === "(") depth++;
      else if (keyword === ")") depth--;
      else if (depth === 0 && keyword === "CASE") openCases++;
      else if (depth === 0 && keyword === "END") openCases--;
      else if (kind === "variable") calls.add(token.text);
      else if (hasArguments || this.#bareCalls.includes(keyword)) calls.add(keyword);
      if (depth <= 0 && openCases <= 0 && !hasArguments) return;
    }
  }

  /** `SELECT …`, `TABLE t`, and `VALUES` with rows rather than a partition's bounds. These words are reserved, but may follow a dot. */
  #hasQuery(from: number): boolean {
    return this.#tokens.some(({ kind, keyword }, at) => {
      if (at < from || kind !== "word" || this.#keyword(at - 1) === ".") return false;
      if (keyword !== "VALUES") return keyword === "SELECT" || keyword === "TABLE";
      return this.#keyword(at - 2) !== "PARTITION" && (this.#keyword(at + 1) === "(" || this.#keyword(at + 1) === "ROW");
    });
  }

  #directories(isCreate: boolean): Token[] {
    const found: Token[] = [];
    let depth = 0;
    for (let at = 0; at < this.#tokens.length; at++) {
      const keyword = this.#keyword(at);
      if (keyword === "(") depth++;
      else if (keyword === ")") depth--;
      if ((keyword !== "DATA" && keyword !== "INDEX") || this.#keyword(at + 1) !== "DIRECTORY" || (depth === 0 && !isCreate)) continue;
      const path = this.#keyword(at + 2) === "=" ? at + 3 : at + 2;
      if (this.#tokens[path]?.kind !== "string") continue;
      // Commas between a table's options are optional, but none may be left at either end.
      const commaAt = (place: number) => (depth === 0 && this.#keyword(place) === "," ? 1 : 0);
      found.push(...this.#tokens.slice(at - commaAt(at - 1), path + 1 + commaAt(path + 1)));
    }
    return found;
  }

  #saysCharset(from: number): boolean {
    let depth = 0;
    for (let at = 0; at < this.#tokens.length; at++) {
      if ((this.#tokens[at] as Token).start < from) continue;
      const keyword = this.#keyword(at);
      if (keyword === "(") depth++;
      if (keyword === ")") depth--;
      if (keyword === "PARTITION") return false;
      if (
        depth === 0 &&
        (keyword === "CHARSET" || keyword === "COLLATE" || (keyword === "SET" && this.#keyword(at - 1).startsWith("CHAR")))
      )
        return true;
    }
    return false;
  }

  /** Clauses of CREATE TABLE, ALTER TABLE and of sequences. */
  #body(isAlter: boolean): void {
    let depth = 0;
    let beginsClause = isAlter;
    while (this.#at < this.#tokens.length) {
      const keyword = this.#keyword(this.#at);
      const isFirst = beginsClause;
      beginsClause = isAlter && depth === 0 && keyword === ",";
      if (keyword === "(") depth++;
      else if (keyword === ")") depth--;
      else if (isFirst && this.#clause(keyword)) continue;
      else if (keyword === "REFERENCES") {
        this.#at++;
        this.#name("referenced");
        continue;
      } else if (keyword === "UNION" && depth === 0) {
        this.#at += this.#keyword(this.#at + 1) === "=" ? 2 : 1;
        if (this.#keyword(this.#at) === "(") this.#at++;
        this.#list("member");
        continue;
      } else if ((keyword === "NEXT" || keyword === "PREVIOUS") && this.#keyword(this.#at + 1) === "VALUE") {
        this.#at += 3;
        this.#name("sequence");
        continue;
      } else if (/^(?:NEXTVAL|LASTVAL|SETVAL)$/.test(keyword) && this.#keyword(this.#at + 1) === "(") {
        this.#at += 2;
        depth++;
        this.#name("sequence");
        continue;
      } else if (this.#isName(this.#at) && this.#keyword(this.#at + 1) === "." && this.#isName(this.#at + 2)) {
        this.#qualified();
        continue;
      }
      this.#at++;
    }
  }

  /** Clauses of ALTER TABLE that name another table. */
  #clause(keyword: string): boolean {
    const next = this.#keyword(this.#at + 1);
    if (keyword === "RENAME" && next !== "COLUMN" && next !== "INDEX" && next !== "KEY") {
      this.#at += next === "TO" || next === "AS" || next === "=" ? 2 : 1;
      return this.#name("newName");
    }
    const isConvert = keyword === "CONVERT" && (next === "PARTITION" || next === "TABLE");
    if (!isConvert && !(keyword === "EXCHANGE" && next === "PARTITION")) return false;
    while (this.#at < this.#tokens.length && this.#keyword(this.#at) !== "TABLE") this.#at++;
    this.#at++;
    return this.#name("exchanged");
  }

  /** `t.c`, `s.t.c`, and `seq.nextval` of the Oracle mode. */
  #qualified(): void {
    const first = this.#tokens[this.#at] as Token;
    const second = this.#tokens[this.#at + 2] as Token;
    const hasThird = this.#keyword(this.#at + 3) === "." && this.#isName(this.#at + 4);
    const last = hasThird ? this.#keyword(this.#at + 4) : second.keyword;
    const role = last === "NEXTVAL" || last === "CURRVAL" ? "sequence" : "qualifier";
    if (hasThird) this.#names.push({ role, schema: first.text, name: second.text, start: first.start, end: second.end });
    else this.#names.push({ role, name: first.text, start: first.start, end: first.end });
    this.#at += hasThird ? 5 : 3;
  }
}

/**
 * Replaces each name for which `rename` returns a new one, and keeps those for which it returns null. Comments,
 * literals and whitespace are unchanged.
 */
export function renameInText(text: string, names: readonly NameInText[], rename: (name: NameInText) => string | null): string {
  let result = "";
  let from = 0;
  for (const name of names.toSorted((a, b) => a.start - b.start)) {
    const other = rename(name);
    if (other === null) continue;
    result += text.slice(from, name.start) + other;
    from = name.end;
  }
  return result + text.slice(from);
}

/** The schema that a name stands for. A foreign key's table is in the table's own one, not in the session's. */
export function schemaOfName(name: NameInText, { names }: Pick<StatementOutline, "names">, defaultSchema: string): string {
  if (name.schema !== undefined) return name.schema;
  return (name.role === "referenced" ? names.find(({ role }) => role === "subject")?.schema : undefined) ?? defaultSchema;
}
