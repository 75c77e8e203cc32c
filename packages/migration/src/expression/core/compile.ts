/**
 * SQL expressions → functions of a row, in the grammar of MySQL's operators, with three-valued logic.
 *
 * lowest  OR ||  ·  XOR  ·  AND &&  ·  NOT  ·  = <=> >= > <= < <> != IS LIKE REGEXP IN BETWEEN  ·  |  ·  &  ·  << >>
 *         + -  ·  * / DIV % MOD  ·  ^  ·  unary - ~  ·  !  ·  COLLATE   highest
 */
import type { Row, SqlToken, TableDefinition } from "@skein/mysql";
import { type SafeRegExp, safeRegExp } from "../../filter/core/name-pattern.ts";
import { binaryText, bitsLiteral, castTo, compareBy, compareLists, fromBoolean } from "./casts.ts";
import { addInterval, clockFunctions, clockValue, intervalUnits, plainUnits } from "./dates.ts";
import { functions } from "./functions.ts";
import { parseJsonPath } from "./json.ts";
import { libraryFunction } from "./library-function.ts";
import { arithmetic, bitwise, invert, like, negate } from "./operators.ts";
import { ExpressionError, TokenReader } from "./token-reader.ts";
import {
  columnReader,
  commonCollation,
  compareScalars,
  fullDatetime,
  isBinaryCollation,
  jsonBoolean,
  parseDecimal,
  type Scalar,
  Text,
  toText,
  truth,
} from "./values.ts";

export type Expression = (row: Row) => Scalar;

interface Node {
  readonly run: Expression;
  /** Set for a column that only IS NULL takes. */
  readonly opaque?: string;
  /** A literal TRUE or FALSE, which differs from 1 or 0 when compared with JSON. */
  readonly isBoolean?: boolean;
  /** Set for a list such as `(a, b)`, which only comparisons take. */
  readonly items?: readonly Node[];
  /** Known before any row. */
  readonly constant?: boolean;
}

const textLengthMax = 16_384;
const depthMax = 200;

/** Functions that can be called without parentheses. */
const bareClocks = new Set([
  "CURRENT_TIMESTAMP",
  "LOCALTIME",
  "LOCALTIMESTAMP",
  "CURRENT_DATE",
  "CURRENT_TIME",
  "UTC_TIMESTAMP",
  "UTC_DATE",
  "UTC_TIME",
]);

const specialCalls = new Set("CAST CONVERT EXTRACT MID POSITION SUBSTR SUBSTRING TIMESTAMPADD TIMESTAMPDIFF TRIM".split(" "));

/**
 * With `table` null, any column name is taken: for checks before the table is known. `nowMs` is for NOW() and its like, which give the
 * time at which a row is looked at. Throws ExpressionError.
 */
export function compileExpression(
  text: string,
  table: TableDefinition | null,
  localTime: (utc: string) => string,
  nowMs: () => number = () => 0,
): Expression {
  if (text.length > textLengthMax) throw new ExpressionError(`${text.length} characters are over the limit of ${textLengthMax}`);
  return new Compiler(text, table, localTime, nowMs).compile();
}

class Compiler extends TokenReader {
  readonly #table: TableDefinition | null;
  readonly #localTime: (utc: string) => string;
  readonly #nowMs: () => number;
  #depth = 0;

  constructor(text: string, table: TableDefinition | null, localTime: (utc: string) => string, nowMs: () => number) {
    super(text);
    this.#table = table;
    this.#localTime = localTime;
    this.#nowMs = nowMs;
  }

  compile(): Expression {
    const node = this.#plain(this.#or());
    if (this.token.kind !== "end") throw this.unexpected();
    return node.run;
  }

  #plain(node: Node): Node {
    if (node.opaque !== undefined) throw new ExpressionError(`column \`${node.opaque}\` has a type that supports only IS NULL`);
    if (node.items !== undefined) throw new ExpressionError("a list of values can only be compared with another");
    return node;
  }

  #node(parts: readonly Node[], run: (...values: Scalar[]) => Scalar): Node {
    for (const part of parts) this.#plain(part);
    const [first, second] = parts as [Node, Node];
    const constant = parts.every((part) => part.constant === true);
    if (parts.length === 1) return { run: (row) => run(first.run(row)), constant };
    if (parts.length === 2) return { run: (row) => run(first.run(row), second.run(row)), constant };
    return { run: (row) => run(...parts.map((part) => part.run(row))), constant };
  }

  #left(parse: () => Node, operators: readonly string[], apply: (operator: string, a: Scalar, b: Scalar) => Scalar): Node {
    let node = parse();
    for (let operator = this.take(...operators); operator !== null; operator = this.take(...operators)) {
      const name = operator;
      node = this.#node([node, parse()], (a = null, b = null) => apply(name, a, b));
    }
    return node;
  }

  #or(): Node {
    this.#depth += 1;
    if (this.#depth > depthMax) throw new ExpressionError(`it is nested deeper than ${depthMax} levels`);
    const node = this.#left(
      () => this.#xor(),
      ["OR", "||"],
      (_, a, b) => {
        const [x, y] = [truth(a), truth(b)];
        return fromBoolean(x === true || y === true ? true : x === null || y === null ? null : false);
      },
    );
    this.#depth -= 1;
    return node;
  }

  #xor(): Node {
    return this.#left(
      () => this.#and(),
      ["XOR"],
      (_, a, b) => {
        const [x, y] = [truth(a), truth(b)];
        return fromBoolean(x === null || y === null ? null : x !== y);
      },
    );
  }

  #and(): Node {
    return this.#left(
      () => this.#not(),
      ["AND", "&&"],
      (_, a, b) => {
        const [x, y] = [truth(a), truth(b)];
        return fromBoolean(x === false || y === false ? false : x === null || y === null ? null : true);
      },
    );
  }

  #not(): Node {
    let count = 0;
    while (this.take("NOT") !== null) count += 1;
    const node = this.#predicate();
    if (count === 0) return node;
    return this.#node([node], (value = null) => {
      const is = truth(value);
      return fromBoolean(is === null ? null : count % 2 === 1 ? !is : is);
    });
  }

  #predicate(): Node {
    let node = this.#bits();
    for (;;) {
      if (this.take("IS") !== null) {
        node = this.#is(node);
        continue;
      }
      const comparison = this.take("=", "<=>", ">=", ">", "<=", "<", "<>", "!=");
      if (comparison !== null) {
        node = this.#compare(comparison, node, this.#bits());
        continue;
      }
      if (this.take("MEMBER") !== null) {
        this.take("OF");
        node = this.#function("JSON_MEMBEROF", [node, ...this.#list()]);
        continue;
      }
      const isNegated = this.token.keyword === "NOT" && ["LIKE", "IN", "BETWEEN", "REGEXP", "RLIKE"].includes(this.next?.keyword ?? "");
      if (isNegated) this.skip(1);
      const kind = this.take("LIKE", "IN", "BETWEEN", "REGEXP", "RLIKE");
      if (kind === null) return node;
      const made =
        kind === "LIKE" ? this.#like(node) : kind === "IN" ? this.#in(node) : kind === "BETWEEN" ? this.#between(node) : this.#regexp(node);
      node = isNegated
        ? this.#node([made], (value = null) => {
            const is = truth(value);
            return fromBoolean(is === null ? null : !is);
          })
        : made;
    }
  }

  #compare(operator: string, left: Node, right: Node): Node {
    if (left.items !== undefined && left.items.length === right.items?.length)
      return this.#node([...left.items, ...right.items], (...values) => compareLists(operator, values));
    const isBoolean = left.isBoolean === true || right.isBoolean === true;
    return this.#node([left, right], (a = null, b = null) =>
      isBoolean ? compareBy(operator, jsonBoolean(a), jsonBoolean(b)) : compareBy(operator, a, b),
    );
  }

  #is(node: Node): Node {
    const isNegated = this.take("NOT") !== null;
    const what = this.take("NULL", "TRUE", "FALSE", "UNKNOWN");
    if (what === null) throw this.unexpected();
    if (node.items !== undefined) this.#plain(node);
    if (what === "NULL") return { run: (row) => fromBoolean((node.run(row) === null) !== isNegated) };
    const wanted = what === "UNKNOWN" ? null : what === "TRUE";
    return this.#node([node], (value = null) => fromBoolean((truth(value) === wanted) !== isNegated));
  }

  #like(node: Node): Node {
    const pattern = this.#bits();
    let escape = "\\";
    if (this.take("ESCAPE") !== null) {
      if (this.token.kind !== "string" || Array.from(this.token.text).length > 1) throw this.unexpected();
      escape = this.token.text;
      this.skip(1);
    }
    return this.#node([node, pattern], (value = null, by = null) => fromBoolean(like(value, by, escape)));
  }

  #in(node: Node): Node {
    const items = this.#list();
    if (node.items !== undefined) {
      const matches = items.map((item) => this.#compare("=", node, item));
      return this.#node(matches, (...found) => (found.includes(1n) ? 1n : found.includes(null) ? null : 0n));
    }
    return this.#node([node, ...items], (value = null, ...candidates) => {
      let hasNull = value === null;
      for (const candidate of candidates) {
        const order = compareScalars(value, candidate);
        if (order === 0) return 1n;
        if (order === null) hasNull = true;
      }
      return hasNull ? null : 0n;
    });
  }

  #between(node: Node): Node {
    const low = this.#bits();
    this.expect("AND");
    const high = this.#bits();
    return this.#node([node, low, high], (value = null, from = null, to = null) => {
      const [a, b] = [compareScalars(value, from), compareScalars(value, to)];
      if ((a !== null && a < 0) || (b !== null && b > 0)) return 0n;
      return a === null || b === null ? null : 1n;
    });
  }

  #regexp(node: Node): Node {
    const pattern = this.#bits();
    if (pattern.constant !== true) return this.#function("REGEXP", [node, pattern]);
    const literal = pattern.run([]);
    if (literal === null) return { run: () => null, constant: true };
    let exact: SafeRegExp;
    let folded: SafeRegExp;
    try {
      exact = safeRegExp(toText(literal));
      folded = safeRegExp(toText(literal), "i");
    } catch (error) {
      throw new ExpressionError((error as Error).message);
    }
    return this.#node([node], (value = null) => {
      if (value === null) return null;
      const isBinary = value instanceof Text && isBinaryCollation(commonCollation(value, new Text("")));
      return fromBoolean((isBinary ? exact : folded).test(toText(value)));
    });
  }

  #bits(): Node {
    return this.#left(
      () =>
        this.#left(
          () => this.#shift(),
          ["&"],
          (_, a, b) => bitwise("&", a, b),
        ),
      ["|"],
      (_, a, b) => bitwise("|", a, b),
    );
  }

  #shift(): Node {
    return this.#left(
      () => this.#sum(),
      ["<<", ">>"],
      (operator, a, b) => bitwise(operator as "<<" | ">>", a, b),
    );
  }

  #sum(): Node {
    let node = this.token.keyword === "INTERVAL" ? this.#intervalFirst() : this.#product();
    for (let operator = this.take("+", "-"); operator !== null; operator = this.take("+", "-")) {
      const sign = operator === "+" ? 1 : -1;
      if (this.token.keyword === "INTERVAL") node = this.#plus(node, this.#interval(), sign);
      else node = this.#node([node, this.#product()], (a = null, b = null) => arithmetic(sign === 1 ? "+" : "-", a, b));
    }
    return node;
  }

  /** `INTERVAL 90 DAY` */
  #interval(): { readonly amount: Node; readonly unit: string } {
    this.expect("INTERVAL");
    const amount = this.#product();
    return { amount, unit: this.#unit() };
  }

  /** `INTERVAL 1 DAY + born` */
  #intervalFirst(): Node {
    const interval = this.#interval();
    this.expect("+");
    return this.#plus(this.#product(), interval, 1);
  }

  #plus(date: Node, { amount, unit }: { readonly amount: Node; readonly unit: string }, sign: 1 | -1): Node {
    if (!plainUnits.includes(unit)) return this.#function(sign === 1 ? "DATE_ADD" : "DATE_SUB", [date, amount, literal(new Text(unit))]);
    return this.#node([date, amount], (value = null, count = null) => addInterval(value, count, unit, sign));
  }

  /** DATE_ADD(date, INTERVAL 1 DAY) and its relatives. ADDDATE and SUBDATE also accept a number of days. */
  #dateSum(name: string): Node {
    this.skip(1);
    this.expect("(");
    const date = this.#or();
    this.expect(",");
    const sign = name === "DATE_ADD" || name === "ADDDATE" ? 1 : -1;
    const interval = name.endsWith("DATE") && this.token.keyword !== "INTERVAL" ? { amount: this.#or(), unit: "DAY" } : this.#interval();
    this.expect(")");
    return this.#plus(date, interval, sign);
  }

  /** The arguments of a function that has keywords among them. */
  #special(name: string): Node {
    const after = (keyword: string) => {
      this.expect(keyword);
      return this.#or();
    };
    const word = (text: string) => literal(new Text(text));
    switch (name) {
      case "TIMESTAMPDIFF":
        return this.#function(name, [word(this.#unit()), after(","), after(",")]);
      case "TIMESTAMPADD": {
        const interval = { unit: this.#unit(), amount: after(",") };
        return this.#plus(after(","), interval, 1);
      }
      case "EXTRACT":
        return this.#function(name, [word(this.#unit()), after("FROM")]);
      case "POSITION":
        return this.#function(name, [this.#bits(), after("IN")]);
      case "TRIM": {
        const side = this.take("BOTH", "LEADING", "TRAILING");
        const trim = side === "LEADING" ? "LTRIM" : side === "TRAILING" ? "RTRIM" : "TRIM";
        const first = this.token.keyword === "FROM" ? word(" ") : this.#or();
        return this.#function(trim, this.token.keyword === "FROM" ? [after("FROM"), first] : [first]);
      }
      case "CAST":
      case "CONVERT": {
        const value = this.#or();
        if (name === "CONVERT" && this.take("USING") !== null) return this.#inCharset(value);
        this.expect(name === "CAST" ? "AS" : ",");
        return this.#cast(value);
      }
      default: {
        const values = [this.#or()];
        while (this.take(",", "FROM", "FOR") !== null) values.push(this.#or());
        return this.#function(name, values);
      }
    }
  }

  /** Text is held as characters, so only its collation changes. */
  #inCharset(value: Node): Node {
    const charset = this.take("UTF8MB4", "UTF8MB3", "UTF8", "BINARY");
    if (charset === null) throw new ExpressionError(`conversion to ${this.token.text} is not supported`);
    return this.#node([value], (from = null) => {
      if (from === null) return null;
      if (charset === "BINARY") return binaryText(from);
      const isBytes = from instanceof Text && from.collation === "binary";
      return new Text(isBytes ? Buffer.from(from.text, "latin1").toString() : toText(from), "utf8mb4_general_ci");
    });
  }

  #unit(): string {
    const unit = this.take(...intervalUnits);
    if (unit === null)
      throw new ExpressionError(`\`${this.token.text}\` is not an interval unit; write one of ${intervalUnits.join(", ")}`);
    return unit;
  }

  /** With or without parentheses, and digits of the second in them. */
  #clock(name: string): Node {
    this.skip(1);
    let digits = 0;
    if (this.take("(") !== null) {
      if (this.token.kind === "number") {
        digits = Number(this.token.text);
        this.skip(1);
      }
      this.expect(")");
    }
    return { run: () => clockValue(name, this.#nowMs(), digits, this.#localTime) };
  }

  #product(): Node {
    return this.#left(
      () => this.#power(),
      ["*", "/", "DIV", "%", "MOD"],
      (operator, a, b) => arithmetic(operator === "MOD" ? "%" : (operator as "*" | "/" | "DIV" | "%"), a, b),
    );
  }

  #power(): Node {
    return this.#left(
      () => this.#unary(),
      ["^"],
      (_, a, b) => bitwise("^", a, b),
    );
  }

  #unary(): Node {
    const operators: string[] = [];
    for (let operator = this.take("-", "+", "~", "!", "BINARY"); operator !== null; operator = this.take("-", "+", "~", "!", "BINARY")) {
      operators.push(operator);
      if (operators.length > depthMax) throw new ExpressionError(`it is nested deeper than ${depthMax} levels`);
    }
    let node = this.#primary();
    for (let arrow = this.take("->", "->>"); arrow !== null; arrow = this.take("->", "->>")) node = this.#jsonMember(node, arrow === "->>");
    while (this.take("COLLATE") !== null) {
      const collation = this.token.text.toLowerCase();
      if (this.token.kind === "end") throw this.unexpected();
      this.skip(1);
      node = this.#node([node], (value = null) => (value === null ? null : new Text(toText(value), collation)));
    }
    for (const operator of operators.reverse()) {
      node = this.#node([node], (value = null) => {
        if (operator === "-") return negate(value);
        if (operator === "~") return invert(value);
        if (operator === "!") return fromBoolean(value === null ? null : truth(value) === false);
        return operator === "BINARY" && value !== null ? binaryText(value) : value;
      });
    }
    return node;
  }

  /** `column->'$.path'` */
  #jsonMember(document: Node, isUnquoted: boolean): Node {
    const path = this.token;
    if (path.kind !== "string") throw this.unexpected();
    this.skip(1);
    const member = this.#function("JSON_EXTRACT", [document, literal(new Text(path.text))]);
    return isUnquoted ? this.#function("JSON_UNQUOTE", [member]) : member;
  }

  #primary(): Node {
    const token = this.token;
    switch (token.kind) {
      case "number": {
        this.skip(1);
        const exact = /e/i.test(token.text) ? null : parseDecimal(token.text);
        return literal(exact === null ? Number(token.text) : exact.scale === 0 ? exact.unscaled : exact);
      }
      case "string": {
        let text = "";
        for (; this.token.kind === "string"; this.skip(1)) text += this.token.text;
        return literal(new Text(text));
      }
      case "bits":
        this.skip(1);
        return literal(bitsLiteral(token.text));
      case "operator":
        if (token.text === "(") {
          const items = this.#list();
          return items.length === 1 ? (items[0] as Node) : { run: () => null, items };
        }
        throw this.unexpected();
      case "name":
        return this.#column();
      case "word":
        return this.#word(token);
      case "variable":
      case "end":
        throw this.unexpected();
      default:
        return token.kind satisfies never;
    }
  }

  #word(token: SqlToken): Node {
    const following = this.next;
    switch (token.keyword) {
      case "NULL":
        this.skip(1);
        return literal(null);
      case "TRUE":
      case "FALSE":
        this.skip(1);
        return { ...literal(fromBoolean(token.keyword === "TRUE")), isBoolean: true };
      case "CASE":
        return this.#case();
      case "ROW":
      case "N":
      case "_UTF8":
      case "_UTF8MB3":
      case "_UTF8MB4":
        if (token.keyword === "ROW" ? following?.text !== "(" : following?.kind !== "string") break;
        this.skip(1);
        return this.#primary();
      case "DATE":
      case "TIMESTAMP":
        if (following?.kind === "string") {
          this.skip(2);
          const full = fullDatetime(following.text);
          if (full === null) throw new ExpressionError(`'${following.text}' is no ${token.keyword.toLowerCase()}`);
          return literal(token.keyword === "DATE" ? new Text(full.slice(0, 10), null, "date") : new Text(full, null, "datetime"));
        }
        break;
      case "TIME":
        if (following?.kind === "string") {
          this.skip(2);
          return literal(new Text(following.text, null, "time"));
        }
        break;
      default:
    }
    const isCalled = following?.kind === "operator" && following.text === "(";
    if (Object.hasOwn(clockFunctions, token.keyword) && (isCalled || bareClocks.has(token.keyword))) return this.#clock(token.keyword);
    if (isCalled && ["DATE_ADD", "DATE_SUB", "ADDDATE", "SUBDATE"].includes(token.keyword)) return this.#dateSum(token.keyword);
    if (isCalled && specialCalls.has(token.keyword)) {
      this.skip(2);
      const node = this.#special(token.keyword);
      this.expect(")");
      return node;
    }
    return isCalled ? this.#call(token) : this.#column();
  }

  #call(token: SqlToken): Node {
    this.skip(1);
    const isEmpty = (functions[token.keyword]?.argumentsMin ?? 0) === 0 && this.next?.text === ")";
    if (isEmpty) this.skip(2);
    return this.#function(token.keyword, isEmpty ? [] : this.#list());
  }

  #function(name: string, values: readonly Node[]): Node {
    if (name === "FROM_UNIXTIME" && values.length === 2)
      return this.#function("DATE_FORMAT", [this.#function(name, values.slice(0, 1)), ...values.slice(1)]);
    const definition = functions[name];
    if (definition === undefined) {
      const constants = values.map((value) => (value.constant === true ? value.run([]) : undefined));
      const run = libraryFunction(name, constants);
      return this.#node(values, (...given) => run(given));
    }
    if (values.length < definition.argumentsMin || values.length > definition.argumentsMax)
      throw new ExpressionError(`function ${name} does not take ${values.length} arguments`);
    // A path is looked at here, not at the first row.
    if (name === "JSON_EXTRACT" || name === "JSON_VALUE")
      for (const path of values.slice(1))
        if (path.constant === true) {
          try {
            parseJsonPath(String((path.run([]) as Text | null)?.text));
          } catch (error) {
            throw new ExpressionError((error as Error).message);
          }
        }
    const time = { localTime: this.#localTime, nowMs: this.#nowMs };
    return this.#node(values, (...given) => definition.run(given, time));
  }

  /** `(a, b, …)` */
  #list(): Node[] {
    this.expect("(");
    const items = [this.#or()];
    while (this.take(",") !== null) items.push(this.#or());
    this.expect(")");
    return items;
  }

  #case(): Node {
    this.expect("CASE");
    const subject = this.token.keyword === "WHEN" ? null : this.#or();
    const branches: { readonly when: Node; readonly result: Node }[] = [];
    while (this.take("WHEN") !== null) {
      const when = this.#plain(this.#or());
      this.expect("THEN");
      branches.push({ when, result: this.#plain(this.#or()) });
    }
    const otherwise = this.take("ELSE") === null ? literal(null) : this.#plain(this.#or());
    this.expect("END");
    if (branches.length === 0) throw this.unexpected();
    if (subject !== null) this.#plain(subject);
    return {
      run: (row) => {
        const value = subject?.run(row) ?? null;
        const branch = branches.find(({ when }) =>
          subject === null ? truth(when.run(row)) === true : compareScalars(value, when.run(row)) === 0,
        );
        return (branch?.result ?? otherwise).run(row);
      },
    };
  }

  #cast(value: Node): Node {
    const type = this.take(
      "SIGNED",
      "UNSIGNED",
      "CHAR",
      "BINARY",
      "DECIMAL",
      "DOUBLE",
      "REAL",
      "FLOAT",
      "DATE",
      "DATETIME",
      "TIME",
      "JSON",
    );
    if (type === null) throw new ExpressionError(`CAST to ${this.token.text} is not supported`);
    if (type === "SIGNED" || type === "UNSIGNED") this.take("INTEGER", "INT");
    const sizes: number[] = [];
    if (this.take("(") !== null) {
      do {
        sizes.push(Number(this.token.text));
        this.skip(1);
      } while (this.take(",") !== null);
      this.expect(")");
    }
    return this.#node([value], (from = null) => (from === null ? null : castTo(type, from, sizes)));
  }

  /** `column`, `table`.`column` or `schema`.`table`.`column` */
  #column(): Node {
    let name = this.token.text;
    this.skip(1);
    while (this.take(".") !== null) {
      const part = this.token;
      if (part.kind !== "word" && part.kind !== "name") throw this.unexpected();
      name = part.text;
      this.skip(1);
    }
    if (this.#table === null) return { run: () => null };
    const wanted = name.toLowerCase();
    const index = this.#table.columns.findIndex((column) => column.name.toLowerCase() === wanted);
    const column = this.#table.columns[index];
    if (column === undefined) throw new ExpressionError(`unknown column \`${name}\``);
    const read = columnReader(column, this.#localTime);
    // An opaque column is only ever asked whether it is NULL.
    if (read === null) return { run: (row) => ((row[index] ?? null) === null ? null : 1n), opaque: column.name };
    return { run: (row) => read(row[index] ?? null) };
  }
}

function literal(value: Scalar): Node {
  return { run: () => value, constant: true };
}
