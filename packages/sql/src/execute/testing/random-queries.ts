/** Random queries over `randomTables` that have only one right result, apart from letter case. */
import type { Random } from "@skein/base";
import { dataColumns, type Kind, literals, tableNames, times } from "./random-tables.ts";

interface Value {
  readonly sql: string;
  readonly kind: Kind;
}

/** Always has a column of each kind. */
interface From {
  readonly sql: string;
  readonly columns: readonly Value[];
}

export interface RandomQuery {
  readonly sql: string;
  readonly isOrdered: boolean;
}

const comparisons = ["=", "=", "=", "<", "<=", ">", ">=", "<>"];
const allKinds: readonly Kind[] = ["number", "number", "text", "date"];
const selectList = (values: readonly string[]) => values.map((sql, at) => `${sql} AS v${at}`).join(", ");

export class RandomQueries {
  readonly #random: Random;
  #aliasCount = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  query(): RandomQuery {
    this.#aliasCount = 0;
    const kinds = this.#some(3, () => this.#kind());
    const depth = this.#random.pick([0, 1, 1, 2]);
    return this.#oneOf<RandomQuery>(
      () => ({ sql: this.#select(kinds, [], depth), isOrdered: false }),
      () => ({ sql: this.#body(kinds, depth), isOrdered: false }),
      () => ({ sql: this.#body(kinds, depth) + this.#orderAndLimit(kinds), isOrdered: true }),
      () => ({ sql: this.#keyScan(), isOrdered: true }),
      () => ({
        sql: this.#oneOf(
          () => this.#windowed(),
          () => this.#withCommonTable(),
          () => this.#rollup(),
        ),
        isOrdered: false,
      }),
    );
  }

  /** A query without WHERE, and a condition for it. */
  splittable(): { sql: string; condition: string } {
    const { sql, columns } = this.#from(1);
    return { sql: `SELECT ${selectList(columns.map((column) => column.sql))} FROM ${sql}`, condition: this.#condition(columns, 1) };
  }

  #oneOf<Result = string>(...choices: (() => Result)[]): Result {
    return this.#random.pick(choices)();
  }

  #some<Item>(countMax: number, make: () => Item): Item[] {
    return times(this.#random.between(1, countMax), make);
  }

  #maybe(chance: number, text: string): string {
    return this.#random.chance(chance) ? text : "";
  }

  #kind(): Kind {
    return this.#random.pick(["number", "number", ...allKinds]);
  }

  #column(columns: readonly Value[], kind: Kind): string {
    return this.#random.pick(columns.filter((column) => column.kind === kind)).sql;
  }

  #literal(kind: Kind): string {
    return this.#random.chance(0.04) ? "NULL" : this.#random.pick(literals[kind]);
  }

  #value(columns: readonly Value[], kind: Kind, depth: number): string {
    const column = () => this.#column(columns, kind);
    if (this.#random.chance(0.7)) return column();
    return this.#oneOf(
      () => `COALESCE(${column()}, ${this.#literal(kind)})`,
      () => `CASE WHEN ${this.#condition(columns, depth)} THEN ${this.#value(columns, kind, depth)} ELSE ${column()} END`,
      () => (kind === "number" ? `(${column()} + 1)` : column()),
      () => (depth > 0 ? `(${this.#scalarSubquery(columns, kind, depth - 1)})` : column()),
    );
  }

  #scalarSubquery(outer: readonly Value[], kind: Kind, depth: number): string {
    const { sql, columns } = this.#from(0);
    const rest = `FROM ${sql}${this.#where(columns, outer, depth)}`;
    return this.#oneOf(
      () => `SELECT ${this.#aggregate(columns, kind)} ${rest}`,
      () => `SELECT ${this.#column(columns, kind)} ${rest} ORDER BY 1${this.#maybe(0.5, " DESC")} LIMIT 1`,
    );
  }

  #condition(columns: readonly Value[], depth: number): string {
    const other = () => this.#condition(columns, depth);
    if (this.#random.chance(0.25)) return `(${this.#maybe(0.15, "NOT ")}(${other()} ${this.#random.pick(["AND", "OR"])} ${other()}))`;
    return depth > 0 && this.#random.chance(0.5) ? this.#subqueryTest(columns, depth - 1) : this.#comparison(columns, depth);
  }

  #comparison(columns: readonly Value[], depth: number): string {
    const kind = this.#kind();
    const [column, operator, not] = [this.#column(columns, kind), this.#random.pick([...comparisons, "<=>"]), this.#maybe(0.2, "NOT ")];
    const literal = () => this.#literal(kind);
    const pair = () => `(${literal()}, ${this.#literal("number")})`;
    const columnPair = `(${column}, ${this.#column(columns, "number")})`;
    return this.#oneOf(
      () => `${column} ${operator} ${literal()}`,
      () => `${literal()} ${operator} ${column}`,
      () => `${column} ${operator} ${this.#value(columns, kind, depth)}`,
      () => `${column} IS ${not}NULL`,
      () => `${column} ${not}IN (${this.#some(5, literal).join()})`,
      () => `${column} ${not}BETWEEN ${literal()} AND ${literal()}`,
      () => `${this.#column(columns, "text")} ${not}LIKE '${this.#random.pick(["a%", "AB%", "abc%", "a %", "_b%", "b", "%"])}'`,
      () => (this.#random.chance(0.6) ? `${columnPair} ${operator} ${pair()}` : `${columnPair} ${not}IN (${this.#some(4, pair).join()})`),
    );
  }

  #subqueryTest(outer: readonly Value[], depth: number): string {
    const [kind, not] = [this.#kind(), this.#maybe(0.4, "NOT ")];
    const operand = this.#value(outer, kind, 0);
    const select = (...kinds: Kind[]) => `(${this.#select(kinds, outer, depth)})`;
    return this.#oneOf(
      () => `${not}EXISTS ${select(kind)}`,
      () => `${operand} ${not}IN ${select(kind)}`,
      () => `(${operand}, ${this.#column(outer, "number")}) ${not}IN ${select(kind, "number")}`,
      () => `${operand} ${this.#random.pick(comparisons)} ${this.#random.pick(["ANY", "ALL"])} ${select(kind)}`,
      () => `${operand} ${this.#random.pick(comparisons)} (${this.#scalarSubquery(outer, kind, depth)})`,
    );
  }

  #link(left: readonly Value[], right: readonly Value[]): string {
    const kind = this.#kind();
    const operator = this.#random.chance(0.7) ? "=" : this.#random.pick([...comparisons, "<=>"]);
    return `${this.#value(left, kind, 0)} ${operator} ${this.#column(right, kind)}`;
  }

  #where(columns: readonly Value[], outer: readonly Value[], depth: number): string {
    const isCorrelated = outer.length > 0 && this.#random.chance(0.6);
    const visible = isCorrelated ? [...columns, ...outer] : columns;
    const terms = times(this.#random.pick([0, 1, 1, 1, 2]), () => this.#condition(visible, depth));
    if (isCorrelated) terms.push(this.#link(outer, columns));
    return terms.length === 0 ? "" : ` WHERE ${terms.join(" AND ")}`;
  }

  /** Its first column is `id`. */
  #table(): From {
    const alias = `x${this.#aliasCount++}`;
    const columns = [{ name: "id", kind: "number" } as const, ...dataColumns].map(({ name, kind }) => ({ sql: `${alias}.${name}`, kind }));
    return { sql: `${this.#random.pick(tableNames)} ${alias}`, columns };
  }

  #derived(source: string): From {
    const alias = `x${this.#aliasCount++}`;
    return { sql: `${source} ${alias}`, columns: allKinds.map((kind, at) => ({ sql: `${alias}.v${at}`, kind })) };
  }

  #from(depth: number, count = this.#random.pick(depth > 0 ? [1, 1, 2, 2, 3] : [1, 1, 2])): From {
    if (count > 1) {
      const leftCount = this.#random.between(1, count - 1);
      return this.#join(this.#from(depth, leftCount), this.#from(depth, count - leftCount), depth);
    }
    if (depth === 0 || this.#random.chance(0.75)) return this.#table();
    return this.#derived(`(${this.#body(allKinds, depth - 1)}${this.#maybe(0.3, this.#orderAndLimit(allKinds))})`);
  }

  #join(left: From, right: From, depth: number): From {
    const columns = [...left.columns, ...right.columns];
    const more = this.#oneOf(
      () => this.#condition(columns, 0),
      () => this.#link(left.columns, right.columns),
      () => this.#condition(this.#random.pick([left, right]).columns, Math.max(depth - 1, 0)),
    );
    const on = this.#link(left.columns, right.columns) + this.#maybe(0.4, ` ${this.#random.pick(["AND", "AND", "OR"])} ${more}`);
    return { sql: `(${left.sql} ${this.#random.pick(["", "", "LEFT ", "LEFT ", "RIGHT "])}JOIN ${right.sql} ON ${on})`, columns };
  }

  #aggregate(columns: readonly Value[], kind: Kind): string {
    const value = this.#value(columns, kind, 0);
    const extremes = [`MIN(${value})`, `MAX(${value})`];
    if (kind !== "number") return this.#random.pick(extremes);
    const distinct = this.#maybe(0.3, "DISTINCT ");
    return this.#random.pick([
      ...extremes,
      "COUNT(*)",
      `SUM(${distinct}${value})`,
      `COUNT(${distinct}${this.#column(columns, this.#kind())})`,
    ]);
  }

  #select(kinds: readonly Kind[], outer: readonly Value[], depth: number): string {
    const { sql, columns } = this.#from(depth);
    const select = (values: readonly string[]) =>
      `SELECT ${this.#maybe(0.15, "DISTINCT ")}${selectList(values)} FROM ${sql}${this.#where(columns, outer, depth)}`;
    if (this.#random.chance(0.7)) return select(kinds.map((kind) => this.#value(columns, kind, depth)));
    const keys = kinds.map((kind) => this.#maybe(0.5, this.#value(columns, kind, 0)));
    const values = kinds.map((kind, at) => keys[at] || this.#aggregate(columns, kind));
    const groupBy = keys.flatMap((key, at) => (key === "" ? [] : this.#random.pick([key, `${at + 1}`])));
    const having = ` HAVING ${this.#aggregate(columns, "number")} ${this.#random.pick(comparisons)} ${this.#literal("number")}`;
    return select(values) + (groupBy.length > 0 ? ` GROUP BY ${groupBy.join()}` : "") + this.#maybe(0.2, having);
  }

  #body(kinds: readonly Kind[], depth: number): string {
    const select = () => this.#select(kinds, [], depth);
    if (this.#random.chance(0.75)) return select();
    const operator = this.#random.pick(["UNION", "UNION", "INTERSECT", "EXCEPT"]);
    return select() + this.#some(operator === "UNION" ? 2 : 1, () => ` ${operator}${this.#maybe(0.5, " ALL")} ${select()}`).join("");
  }

  #limit(): string {
    return this.#maybe(0.6, ` LIMIT ${this.#random.between(1, 6)}${this.#maybe(0.3, " OFFSET 2")}`);
  }

  #orderAndLimit(kinds: readonly Kind[]): string {
    return ` ORDER BY ${kinds.map((_, at) => `${at + 1}${this.#maybe(0.3, " DESC")}`).join()}${this.#limit()}`;
  }

  /** The kind of query in which an index gives both the rows and their order. */
  #keyScan(): string {
    const table = this.#table();
    const { sql } = this.#random.chance(0.3) ? this.#join(table, this.#table(), 0) : table;
    const direction = this.#maybe(0.5, " DESC");
    const keys = [...times(this.#random.between(0, 2), () => this.#random.pick(table.columns)), ...table.columns.slice(0, 1)];
    const list = selectList(this.#random.pick([keys, table.columns]).map((column) => column.sql));
    const order = keys.map((key) => key.sql + this.#maybe(0.9, direction));
    return `SELECT ${list} FROM ${sql}${this.#where(table.columns, [], this.#random.pick([0, 0, 1]))} ORDER BY ${order.join()}${this.#limit()}`;
  }

  #withCommonTable(): string {
    const { sql, columns } = this.#join(this.#derived("w"), this.#derived("w"), 0);
    const list = selectList(columns.map((column) => column.sql));
    return `WITH w AS (${this.#body(allKinds, 0)}) SELECT ${list} FROM ${sql}${this.#where(columns, [], 0)}`;
  }

  #rollup(): string {
    const { sql, columns } = this.#table();
    const keys = [...new Set(this.#some(2, () => this.#random.pick(columns.slice(1)).sql))];
    const id = columns[0]?.sql;
    return `SELECT ${selectList([...keys, `SUM(${id})`, `GROUP_CONCAT(${id} ORDER BY ${id} DESC)`])} FROM ${sql} GROUP BY ${keys.join()} WITH ROLLUP`;
  }

  #windowed(): string {
    const { sql, columns } = this.#table();
    const id = columns[0]?.sql ?? "";
    return `SELECT ${selectList([id, ...this.#some(3, () => this.#windowCall(columns, id))])} FROM ${sql}${this.#where(columns, [], 0)}`;
  }

  #windowCall(columns: readonly Value[], id: string): string {
    const random = this.#random;
    const value = this.#column(columns, "number");
    const partition = this.#maybe(0.5, `PARTITION BY ${random.pick(columns).sql}`);
    const order = `${partition} ORDER BY ${this.#column(columns, "number")}${this.#maybe(0.4, " DESC")}`;
    const edges = ["UNBOUNDED PRECEDING", "3 PRECEDING", "1 PRECEDING", "CURRENT ROW", "1 FOLLOWING", "2 FOLLOWING", "UNBOUNDED FOLLOWING"];
    const start = random.below(edges.length - 1);
    const frame = `BETWEEN ${edges[start]} AND ${random.pick(edges.slice(Math.max(start, 1)))}`;
    const aggregate = `${random.pick(["SUM", "COUNT", "MIN", "MAX"])}(${value})`;
    return random.pick([
      `${random.pick(["RANK()", "DENSE_RANK()", "PERCENT_RANK()", "CUME_DIST()", aggregate])} OVER (${order})`,
      `${random.pick(["ROW_NUMBER()", "NTILE(4)", `LAG(${value})`, `LEAD(${value}, 2)`])} OVER (${order}, ${id})`,
      `${random.pick([`FIRST_VALUE(${value})`, `LAST_VALUE(${value})`, `NTH_VALUE(${value}, 2)`])} OVER (${order}, ${id} ROWS ${frame})`,
      `${aggregate} OVER (${random.pick([partition, `${order}, ${id} ROWS ${frame}`, `${order} RANGE ${frame}`])})`,
    ]);
  }
}

/** Rows as comparable lines. Which of 'a' and 'A' stands for a group is not defined, and number formats are tested with the types. */
export function comparable(rows: readonly (readonly (string | null)[])[], isOrdered: boolean): string[] {
  const cell = (text: string | null) =>
    text && /^-?[\d.]+$/.test(text) ? `${Number(Number(text).toFixed(6))}` : (text?.toLowerCase() ?? "NULL");
  const lines = rows.map((row) => row.map(cell).join("|"));
  return isOrdered ? lines : lines.sort();
}
