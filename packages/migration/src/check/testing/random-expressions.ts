/** Generated columns over inputs with awkward values, for finding where two servers compute differently. */
import type { Random } from "@skein/base";

type Kind = "integer" | "number" | "text" | "moment" | "time" | "bytes" | "json" | "condition";

interface Input {
  readonly kind: Kind;
  readonly type: string;
  readonly values: readonly string[];
}

const words = ["''", "' '", "'a'", "'A '", "'abc'", "' Ab,c '", "'straße'", "'É'", "'e'", "'ss'", "'12'", "'a,b,,c'", "'x@y.z'", "'a_%'"];
const days = ["2020-02-29", "2021-01-01", "2021-01-31", "1999-12-31", "2024-12-30", "1970-01-02", "1000-01-01", "9999-12-31", "0000-00-00"];
const clocks = ["00:00:00", "23:59:59", "12:30:01", "01:02:03"];
const documents = [
  "{}",
  "[]",
  "[1, 2.5]",
  '{"a": null}',
  '{"a": 7}',
  '{"a": 1.5}',
  '{"a": true}',
  '{"a": "É "}',
  '{"a": ["12", {"b": 1}]}',
];
const moments = (fraction: (at: number) => string) => days.map((day, at) => `'${day} ${clocks[at % clocks.length]}${fraction(at)}'`);

export const inputs: Readonly<Record<string, Input>> = {
  i: { kind: "integer", type: "INT", values: ["0", "1", "-1", "2", "3", "-7", "12", "255", "1000", "86400", "-2147483648", "1600000000"] },
  k: { kind: "integer", type: "TINYINT UNSIGNED", values: ["0", "1", "2", "3", "5", "200"] },
  z: { kind: "integer", type: "SMALLINT(4) ZEROFILL", values: ["0", "7", "12345"] },
  n: { kind: "number", type: "DECIMAL(10,2)", values: ["0", "0.5", "-0.5", "1.5", "2.5", "19.99", "-0.01", "12345678.95"] },
  r: { kind: "number", type: "DECIMAL(7,4)", values: ["0", "0.075", "-1.0005", "0.3333", "100"] },
  f: { kind: "number", type: "DOUBLE", values: ["0", "0.1", "-0.5", "2.5", "1.005", "1e-7", "123456.789", "1e15"] },
  fl: { kind: "number", type: "FLOAT", values: ["0", "0.1", "-2.5", "16777217", "3.14159"] },
  s: { kind: "text", type: "VARCHAR(20)", values: [...words, "'日本語'", "'😀'", "'ǆ'", "'İi'"] },
  u: { kind: "text", type: "VARCHAR(20) COLLATE utf8mb4_unicode_ci", values: words },
  l: { kind: "text", type: "VARCHAR(20) CHARSET latin1", values: [...words, "'ÿµ€'"] },
  x: { kind: "text", type: "TEXT COLLATE utf8mb4_bin", values: words },
  e: { kind: "text", type: "ENUM('new','a','12')", values: ["'new'", "'a'", "'12'"] },
  d: { kind: "moment", type: "DATE", values: days.map((day) => `'${day}'`) },
  dt: { kind: "moment", type: "DATETIME", values: moments(() => "") },
  d3: { kind: "moment", type: "DATETIME(3)", values: moments((at) => [".000", ".999", ".5"][at % 3] as string) },
  tm: { kind: "time", type: "TIME", values: [...clocks, "-01:30:00", "100:00:00"].map((clock) => `'${clock}'`) },
  b: { kind: "bytes", type: "VARBINARY(8)", values: ["''", "x'00'", "x'ff01'", "'a'", "'A '", "x'c3a9'"] },
  j: { kind: "json", type: "JSON", values: documents.map((document) => `'${document}'`) },
};

/** `{kind}` stands for an expression of that kind, and `(a|b)` after a `?` for one of the choices. */
const forms: Readonly<Record<Kind, string>> = {
  integer: `{integer} ?(+|-|*|DIV|%|&|^|<<|>>) {integer}; -{integer}; ?(ABS|SIGN|FLOOR|CEIL|ROUND|BIT_COUNT)({number}); ROUND({integer}, -1);
    ?(CHAR_LENGTH|LENGTH|CRC32|ASCII|ORD|BIT_LENGTH)({text}); ?(LENGTH|CRC32)({bytes}); ?(LOCATE|STRCMP|FIELD|FIND_IN_SET)({text}, {text});
    ?(YEAR|QUARTER|MONTH|DAY|DAYOFWEEK|DAYOFYEAR|WEEKDAY|HOUR|MINUTE|SECOND|TO_DAYS|YEARWEEK|WEEKOFYEAR|TO_SECONDS|MICROSECOND)({moment});
    WEEK({moment}, ?(0|1|3)); DATEDIFF({moment}, {moment}); TIMESTAMPDIFF(?(SECOND|DAY|MONTH|YEAR), {moment}, {moment});
    EXTRACT(?(YEAR|YEAR_MONTH|DAY|HOUR|WEEK|QUARTER|DAY_HOUR|HOUR_MINUTE|DAY_SECOND|MICROSECOND) FROM {moment});
    ?(JSON_LENGTH|JSON_DEPTH|JSON_VALID)({json}); CAST(?({json}|{text}) AS SIGNED); ?(HOUR|TIME_TO_SEC)({time}); CAST({number} AS ?(SIGNED|UNSIGNED)); {condition}`,
  number: `{number} ?(+|-|*|*|/|%|DIV) {number}; -{number}; ?(ROUND|TRUNCATE)({number}, ?(0|1|2|-1)); ?(ABS|FLOOR|CEIL|SQRT)({number});
    CAST({number} AS ?(DECIMAL(12,1)|DOUBLE)); ?(GREATEST|LEAST|MOD)({number}, {number}); {integer}`,
  text: `?(CONCAT|CONCAT_WS|REPLACE)({text}, {text}, {text}); CONCAT({text}, ?({integer}|{number}|{moment}));
    ?(LOWER|UPPER|TRIM|LTRIM|RTRIM|REVERSE|HEX|QUOTE|SOUNDEX|TO_BASE64)({text}); SHA2({text}, 256); HEX(?({bytes}|{integer}));
    ?(LEFT|RIGHT|SUBSTR)({text}, {integer}); SUBSTR({text}, {integer}, {integer}); SUBSTRING_INDEX({text}, {text}, {integer});
    TRIM(?(LEADING|TRAILING|BOTH) {text} FROM {text}); ?(LPAD|RPAD)({text}, ?(0|3|8), {text}); CAST(?({integer}|{number}|{moment}) AS CHAR);
    DATE_FORMAT({moment}, ?('%Y-%m'|'%d.%m.%y'|'%H:%i:%s'|'%e %c %k %l %p'|'%T.%f'|'%w %D'|'%r %h %I')); CAST({text} AS CHAR(2));
    ?(JSON_UNQUOTE|JSON_TYPE)({json}); JSON_VALUE({json}, '$.a'); REGEXP_REPLACE({text}, '[^a-z]', ''); REGEXP_SUBSTR({text}, '[0-9]+');
    INSERT({text}, {integer}, {integer}, {text}); REPEAT({text}, k); ELT({integer}, {text}, {text}); FORMAT({number}, 2); CONV({integer}, 10, 36)`,
  moment: `DATE({moment}); CAST({moment} AS ?(DATE|DATETIME|DATETIME(1))); LAST_DAY({moment}); ADDTIME({moment}, {time});
    {moment} ?(+|-) INTERVAL {integer} ?(SECOND|MINUTE|HOUR|DAY|WEEK|MONTH|QUARTER|YEAR)`,
  time: "TIME({moment}); TIMEDIFF({time}, {time}); SEC_TO_TIME({integer})",
  bytes: "UNHEX(?(HEX({text})|{text})); CAST({text} AS BINARY)",
  json: "JSON_EXTRACT({json}, ?('$.a'|'$[0]'|'$.a[*]')); JSON_KEYS({json}); JSON_OBJECT('a', ?({text}|{number}|{moment}))",
  condition: `{text} REGEXP ?('^a'|'[[:alpha:]]$'); JSON_CONTAINS({json}, '1'); {number} ?(=|<|>=|<>|<=>) {number}; {text} ?(=|<|>=|<>|<=>|LIKE|NOT LIKE) {text}; {moment} ?(=|<|>=|<=>) {moment};
    {number} ?(BETWEEN|NOT BETWEEN) {number} AND {number}; {moment} BETWEEN {moment} AND {moment}; {bytes} ?(=|<) ?({bytes}|{text});
    {text} ?(IN|NOT IN) ({text}, {text}); {number} IN ({number}, {number}); {time} ?(=|<) {time};
    ?({text}|{number}|{moment}) IS ?(NULL|NOT NULL); {condition} ?(AND|OR|XOR) {condition}; NOT {condition}; {integer} IS ?(TRUE|NOT FALSE)`,
};

const choices = "IF({condition}, {same}, {same}); ?(COALESCE|IFNULL|NULLIF)({same}, {same}); CASE WHEN {condition} THEN {same} END";

const literals: Readonly<Record<Kind, readonly string[]>> = {
  integer: ["0", "1", "2", "-1", "10", "100"],
  number: ["1.19", "0.5", "100", "2.50"],
  text: ["''", "' '", "','", "'a'", "'A%'", "'new'", "'é'"],
  moment: ["'2021-01-01'", "'2020-02-29 12:00:00'"],
  time: ["'12:00:00'"],
  bytes: ["x'61'"],
  json: ["'{}'"],
  condition: ["TRUE"],
};

const types: Readonly<Record<Kind, readonly string[]>> = {
  integer: ["BIGINT", "INT", "SMALLINT UNSIGNED", "VARCHAR(40)", "DECIMAL(20,2)"],
  number: ["DECIMAL(20,2)", "DECIMAL(30,8)", "DECIMAL(5,1)", "DOUBLE", "FLOAT", "BIGINT"],
  text: ["VARCHAR(200)", "VARCHAR(3)", "CHAR(70)", "TEXT", "VARCHAR(99) CHARSET latin1", "VARBINARY(200)"],
  moment: ["DATE", "DATETIME", "DATETIME(6)", "VARCHAR(40)"],
  time: ["TIME"],
  bytes: ["VARBINARY(99)", "BINARY(16)"],
  json: ["JSON", "VARCHAR(200)", "INT"],
  condition: ["TINYINT(1)"],
};

const kinds = Object.keys(forms) as readonly Kind[];

export interface RandomColumn {
  readonly type: string;
  readonly expression: string;
  /** The names of its inputs. */
  readonly reads: readonly string[];
}

export function randomColumn(random: Random): RandomColumn {
  const reads = new Set<string>();
  const leaf = (kind: Kind): string => {
    const names = Object.keys(inputs).filter((name) => inputs[name]?.kind === kind);
    if (names.length === 0 || (reads.size > 0 && random.chance(0.3))) return random.pick(literals[kind]);
    const name = random.pick(names);
    reads.add(name);
    return name;
  };
  const expression = (kind: Kind, depth: number): string => {
    if (depth <= 0 && kind !== "condition") return leaf(kind);
    const form = random.pick((depth > 0 && random.chance(0.2) ? choices : forms[kind]).split(/;\s+/));
    const chosen = form.replaceAll(/\?\(((?:[^()]|\([^()]*\))*)\)/g, (_, all: string) => random.pick(all.split("|")));
    const filled = chosen.replaceAll(/\{(\w+)\}/g, (_, inner: Kind | "same") =>
      expression(inner === "same" ? kind : inner, random.below(depth)),
    );
    return `(${filled})`;
  };
  const kind = random.pick(["integer", "number", "text", "moment", "condition", random.pick(kinds)] as const);
  return { type: random.pick(types[kind]), expression: expression(kind, random.between(1, 3)), reads: [...reads] };
}

/** As the values of an INSERT, each after its number. */
export function randomRows(random: Random, count: number): string {
  const row = () => Object.values(inputs).map(({ values }) => (random.chance(0.08) ? "NULL" : random.pick(values)));
  return Array.from({ length: count }, (_, id) => `(${id}, ${row().join(", ")})`).join(", ");
}
