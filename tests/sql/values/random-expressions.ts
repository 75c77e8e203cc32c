/** Random expressions over one table. In a template, `<name>` stands for an expression of that sort. */
import type { Random } from "@skein/base";

/** Alternatives are separated by semicolons or line breaks. */
export const list = (text: TemplateStringsArray): string[] =>
  String.raw(text)
    .trim()
    .split(/\s*[;\n]\s*/);

export const sampleRowCount = 5;
export const sampleTable = String.raw`
  CREATE TABLE samples (
    id INT, i INT, big BIGINT, u BIGINT UNSIGNED, n DECIMAL(10,2), wide DECIMAL(30,10), f DOUBLE, s VARCHAR(30), bin VARBINARY(30),
    ci VARCHAR(30) COLLATE utf8mb4_general_ci, lat VARCHAR(30) CHARSET latin1, e ENUM('b','a','ç'), st SET('x','a','b'), bits BIT(12), y YEAR,
    d DATE, dt DATETIME(3), ts TIMESTAMP NULL, t TIME(2), j JSON);
  INSERT INTO samples VALUES
    (1, 0, 0, 0, 0, 0, 0, '', '', '', '', 'b', '', 0, 2000, '2000-01-01', '2000-01-01', '2000-01-01', 0, '[]'),
    (2, 7, 9223372036854775807, 18446744073709551615, 12.5, 12345678901234567890.0123456789, 2.5, 'Héllo wörld', x'00ff41', 'ÄB ', 'é€', 'a', 'x,b', 65, 2024,
      '2024-02-29', '2023-12-31 23:59:59.999', '2038-01-19 03:14:07', '100:20:30.45', '{"a": [1, 2.5, {"b": "x"}], "bb": null, "é": true}'),
    (3, -3, -9007199254740993, 5, -0.05, -0.0000000001, -1.25e-7, '12.5abc', 'abc', 'a,b', 'ABC', 'ç', 'a', 4095, 1901,
      '1969-12-31', '2021-01-03 12:00:00.5', '1999-12-31 23:00:00', '-01:02:03.5', '[1, "a", [2, 3], {"a": 1}]'),
    (4, 2147483647, 42, 9007199254740992, 99999999.99, 1.5, 1234567.891, ' a😀b_% ', 'A ', 'abc', 'a', 'a', 'x,a,b', 1, 2155,
      '2019-12-30', '1000-01-31 01:02:03', '2024-02-29 00:00:00', '23:59:59.99', '"abc"');
  INSERT INTO samples (id) VALUES (5)`;

const leaves: Readonly<Record<string, readonly string[]>> = {
  small: list`0; 1; 2; 3; 5; -1; -2; 12; id`,
  positive: list`1; 2; 3`,
  digits: list`0; 1; 3; -1; -2`,
  integer: list`i; i; big; u; <small>; <small>; 255; 1000003; 9007199254740993; -9223372036854775807`,
  decimal: list`n; wide; 0.5; -2.5; 1.005; 0.0; 123456789.987654321`,
  double: list`f; 1e0; -2.5e0; 1e15; 3e-5; 0.1e0`,
  exact: list`<integer>; <decimal>`,
  number: list`<integer>; <decimal>; <double>`,
  numeral: list`'12'; ' 1.5'; '-3e2'; '7up'; 'x'; s; e; st; d; dt; t; 0x41`,
  text: list`s; s; ''; 'a'; 'A'; 'abc'; 'a,b,ç'; 'É'; 'l'; ' '; 'a '; 'it''s'; '😀'`,
  string: list`<text>; <text>; bin; lat; ci; e; st`,
  word: list`'a'; 'abc'; 'ab'; 'äb'; 'A '; ''; 'É€'; 'x,b'`,
  pattern: list`'%'; 'a%'; '%b%'; '_'; '%l_o%d'; '%\_\%_'; 'HELLO%'; '__%'; ''; '%a%c'`,
  regexp: list`'^a'; '[a-c]+'; 'L{2}'; '\\d'; '(b|ö).'; '[[:space:]]$'`,
  date: list`d; dt; ts; DATE '2020-12-31'; TIMESTAMP '2016-01-01 10:20:30.123456'`,
  dateText: list`'2024-02-29'; '2000-01-01 00:00:00'; '21-1-3 12:0:0.5'; '20191230'; '1999-12-31T23:00:00'`,
  moment: list`<date>; <date>; <date>; <dateText>; 20240131; '2023-02-30'; 'soon'`,
  time: list`t; TIME '12:00:01'; TIME '-00:00:00.5'`,
  clock: list`<time>; <time>; '10:20'; '1 02:03:04.5'; 1234; '-5:06:07'`,
  json: list`j; j; CAST('{"a": {"b": 2}, "c": [1e2, "x"]}' AS JSON); CAST('[1, [2], null]' AS JSON); CAST(1 AS JSON)`,
  path: list`'$'; '$.a'; '$[0]'; '$[2][1]'; '$.a[last]'; '$."é"'; '$[7]'; '$.a.b'; '$[last-1]'`,
  paths: list`<path>; '$[*]'; '$.*'; '$**.b'; '$[1 to 2]'`,
  item: list`i; u; f; s; NULL; TRUE; 'x'; <json>`,
  boolean: list`TRUE; FALSE; NULL; i; n`,
  any: list`<number>; <text>; <date>; <time>`,
  compare: list`=; !=; <; <=; >; >=; <=>`,
  unit: list`MICROSECOND; SECOND; MINUTE; HOUR; DAY; WEEK; MONTH; QUARTER; YEAR`,
  span: list`YEAR_MONTH; DAY_HOUR; DAY_SECOND; HOUR_MINUTE; MINUTE_SECOND; SECOND_MICROSECOND; DAY_MICROSECOND`,
  mode: list`0; 1; 2; 3; 4; 5; 6; 7`,
};

const templates: Readonly<Record<string, readonly string[]>> = {
  integer: list`
    <integer> + <integer>; <integer> - <integer>; <integer> * <integer>; <exact> DIV <exact>; <integer> % <integer>; ABS(<integer>); -i
    <integer> & <integer>; <integer> | bits; <integer> ^ <integer>; ~<integer>; <integer> << <small>; <integer> >> <small>
    BIT_COUNT(<integer>)
    SIGN(<number>); ROUND(<integer>, <digits>); TRUNCATE(<integer>, <digits>); CAST(<exact> AS SIGNED); CAST(<integer> AS UNSIGNED)
    CAST(<numeral> AS SIGNED); y + bits
    LENGTH(<string>); CHAR_LENGTH(<string>); BIT_LENGTH(<text>); ASCII(<string>); ORD(<string>); CRC32(<string>); STRCMP(<text>, <text>)
    LOCATE(<text>, <text>); LOCATE('l', <text>, <small>); INSTR(<string>, 'b'); FIND_IN_SET(<text>, <text>)
    FIELD(<text>, <text>, <text>); INTERVAL(<number>, 0, 2, 10)
    YEAR(<moment>); QUARTER(<moment>); MONTH(<moment>); DAY(<moment>); DAYOFWEEK(<moment>); WEEKDAY(<moment>); DAYOFYEAR(<moment>)
    WEEKOFYEAR(<moment>)
    WEEK(<moment>, <mode>); YEARWEEK(<moment>, <mode>); TO_DAYS(<moment>); TO_SECONDS(<moment>); DATEDIFF(<moment>, <moment>)
    TIMESTAMPDIFF(<unit>, <moment>, <moment>)
    HOUR(<clock>); MINUTE(<date>); SECOND(<clock>); MICROSECOND(<clock>); TIME_TO_SEC(<clock>); EXTRACT(<unit> FROM <date>)
    EXTRACT(YEAR_MONTH FROM <date>); EXTRACT(HOUR_MICROSECOND FROM <date>); EXTRACT(HOUR_SECOND FROM <clock>)
    PERIOD_ADD(202401, <small>); PERIOD_DIFF(9912, 202403); JSON_LENGTH(<json>); JSON_LENGTH(<json>, <path>); JSON_DEPTH(<json>)
    REGEXP_INSTR(<word>, <regexp>)`,
  decimal: list`
    <decimal> + <exact>; <exact> - <decimal>; <decimal> * <exact>; <exact> / <exact>; <decimal> % <exact>; - <decimal>; ABS(<decimal>)
    ROUND(<decimal>); ROUND(<decimal>, <digits>); TRUNCATE(<decimal>, <digits>); FLOOR(<decimal>); CEILING(<decimal>)
    UNIX_TIMESTAMP(<date>)
    CAST(<number> AS DECIMAL(12,3)); CAST(<numeral> AS DECIMAL(20,1)); COALESCE(<exact>, <decimal>); GREATEST(<exact>, <decimal>)
    CAST(IF(<boolean>, <decimal>, <exact>) AS DECIMAL(40,10))`,
  double: list`
    <double> + <number>; <number> - <double>; <double> * <number>; <number> / <double>; <double> % <number>; <numeral> + <small>
    ABS(<double>)
    ROUND(<double>, <digits>); TRUNCATE(<double>, <digits>); FLOOR(<double>); CEIL(<double>); SQRT(<number>); POW(<small>, 2)
    CAST(<any> AS DOUBLE)
    LEAST(<double>, <number>); IFNULL(<double>, <number>); DEGREES(<number>); RADIANS(<number>)
    ROUND(SIN(<small>) + COS(<small>) + TAN(<small>) + ATAN(<number>) + EXP(<small>), 6)
    ROUND(ASIN(<small>) - ACOS(<small>) + COT(<positive>) + ATAN2(<small>, 2) + PI(), 6)
    ROUND(LN(<number>) + LOG2(<positive>) + LOG10(<positive>) + LOG(<small>, 10), 6)`,
  text: list`
    CONCAT(<text>, <any>); CONCAT_WS(<text>, <any>, <text>); UPPER(<text>); LOWER(<text>); LEFT(<text>, <small>); RIGHT(<text>, <small>)
    REVERSE(<text>)
    SUBSTRING(<text>, <small>); SUBSTRING(<text> FROM <small> FOR <small>); SUBSTRING_INDEX(<text>, <text>, <small>)
    INSERT(<text>, <small>, <small>, <text>)
    REPLACE(<text>, <text>, <text>); TRIM(<text>); LTRIM(<text>); RTRIM(<text>); TRIM(LEADING <text> FROM <text>)
    TRIM(<text> FROM <text>); QUOTE(<text>)
    LPAD(<text>, <small>, <text>); RPAD(<text>, <small>, <text>); REPEAT(<text>, <small>); SPACE(<small>); ELT(<small>, <text>, <text>)
    MAKE_SET(<integer>, <text>, <text>)
    HEX(<string>); HEX(<integer>); HEX(UNHEX(<text>)); BIN(<integer>); OCT(<integer>); CONV(<integer>, 10, -36); CONV(<text>, 16, 10)
    HEX(CHAR(<small>, 300))
    TO_BASE64(<string>); HEX(FROM_BASE64(TO_BASE64(<text>))); SHA2(<string>, 256); FORMAT(<exact>, <digits>)
    FORMAT(ABS(<double>), <digits>); CAST(<any> AS CHAR); CAST(<text> AS CHAR(2))
    HEX(CAST(<string> AS BINARY(4))); HEX(CONVERT(<text> USING latin1)); HEX(RIGHT(<string>, 2)); NULLIF(<text>, <text>)
    IFNULL(<any>, <text>)
    CASE <small> WHEN 1 THEN <text> WHEN <small> THEN 'two' END; CASE WHEN <boolean> THEN <any> ELSE <text> END
    DATE_FORMAT(<moment>, '%a %b %c %D %d %e %f %H %h %I %i %j %k %l %M %m %p %r %S %T %U %u %V %v %W %w %X %x %Y %y %% %q')
    TIME_FORMAT(<clock>, '%H %h %i %s %f %p'); CONCAT(DAYNAME(<moment>), MONTHNAME(<moment>))
    CONCAT(<dateText> + INTERVAL <small> <unit>); CONCAT(ADDTIME(<clock>, <clock>))
    REGEXP_SUBSTR(<text>, <regexp>); REGEXP_REPLACE(<text>, <regexp>, '[$0]')
    REGEXP_REPLACE('abc abc', <regexp>, '', <positive>, <positive>); INET_NTOA(<integer>)`,
  date: list`
    <date> + INTERVAL <small> <unit>; DATE_SUB(<date>, INTERVAL '1:2' <span>); <date> - INTERVAL 1.5 SECOND; ADDDATE(<date>, <small>)
    TIMESTAMPADD(<unit>, <small>, <date>)
    DATE(<moment>); CAST(<moment> AS DATETIME); CAST(<moment> AS DATETIME(2)); LAST_DAY(<moment>); TIMESTAMP(<date>, <clock>)
    ADDTIME(dt, <clock>); MAKEDATE(y, <small>)
    FROM_DAYS(730000 + <small>); FROM_UNIXTIME(<exact>); CONVERT_TZ(<date>, '+01:00', '-05:30'); TIMESTAMP(COALESCE(<date>, <date>))
    GREATEST(<date>, <date>)
    STR_TO_DATE(DATE_FORMAT(<date>, '%D %M %Y %r'), '%D %M %Y %r'); STR_TO_DATE(<dateText>, '%Y-%m-%d')
    STR_TO_DATE(DATE_FORMAT(<date>, '%x %v %W'), '%x %v %W')`,
  time: list`
    TIME(<date>); CAST(<clock> AS TIME); CAST(<clock> AS TIME(1)); SEC_TO_TIME(<exact>); MAKETIME(<small>, <small>, 1.5)
    SUBTIME(<time>, <clock>)
    TIMEDIFF(<clock>, <clock>); TIMEDIFF(dt, ts); <time> + INTERVAL <small> MINUTE; LEAST(<time>, <time>)`,
  json: list`
    JSON_EXTRACT(<json>, <paths>); JSON_EXTRACT(<json>, <paths>, <paths>); j -> <paths>; JSON_ARRAY(<item>, <item>)
    JSON_OBJECT('bb', <item>, <word>, <item>)
    JSON_SET(<json>, <path>, <item>); JSON_INSERT(<json>, <path>, <item>); JSON_REPLACE(<json>, <path>, <item>)
    JSON_REMOVE(<json>, '$.a', '$[1]'); JSON_KEYS(<json>)
    JSON_ARRAY_APPEND(<json>, <path>, <item>); JSON_ARRAY_INSERT(<json>, '$[1]', <item>); JSON_MERGE_PRESERVE(<json>, <json>)
    JSON_MERGE_PATCH(<json>, <json>)
    JSON_SEARCH(<json>, 'all', <pattern>)`,
  boolean: list`
    <number> <compare> <number>; <numeral> + 0 <compare> <number>; s <compare> <small>; <text> <compare> <text>
    <string> <compare> <word>; e <compare> <small>
    <date> <compare> <date>; <date> <compare> <dateText>; dt <compare> 20210103; <time> <compare> <time>; t <compare> '23:59:59.99'
    <json> = <item>; j <compare> <small>
    <exact> BETWEEN <exact> AND <exact>; <text> NOT BETWEEN <text> AND <text>; <date> BETWEEN <dateText> AND <date>
    <exact> IN (<exact>, <exact>)
    <exact> NOT IN (0, 1, 7, 12.5, 42, <exact>); <string> IN (<word>, <word>, <word>, <word>, <word>, NULL); <string> LIKE <pattern>
    <text> REGEXP <regexp>
    <boolean> AND <boolean>; <boolean> OR <boolean>; <boolean> XOR <boolean>; NOT <boolean>; <any> IS NULL; <any> IS TRUE
    <boolean> IS NOT FALSE
    JSON_CONTAINS(<json>, <json>); JSON_OVERLAPS(<json>, <json>); JSON_CONTAINS_PATH(<json>, 'all', <paths>, <paths>)
    <small> MEMBER OF (<json>); JSON_VALID(<text>)`,
  outermost: list`JSON_UNQUOTE(<json>); JSON_PRETTY(<json>); JSON_QUOTE(<text>); JSON_TYPE(j -> <paths>); j ->> <path>; JSON_ARRAY(n, <date>)`,
};

export const expressionTemplates: readonly string[] = Object.values(templates).flat();

export const aggregateTemplates = list`
  COUNT(<any>); COUNT(DISTINCT <string>); SUM(<number>); AVG(<number>); SUM(<numeral>); MIN(<any>); MAX(<any>); MAX(e)
  BIT_AND(<integer>); BIT_OR(<integer>); BIT_XOR(<integer>)
  STD(n); VARIANCE(i); VAR_SAMP(f); STDDEV_SAMP(<small>); GROUP_CONCAT(<any> ORDER BY id DESC SEPARATOR '|'); JSON_ARRAYAGG(<item>)
  JSON_OBJECTAGG(id % 3, <item>)`;

export function fillTemplate(template: string, depth: number, random: Random): string {
  return template.replace(/<(\w+)>/g, (_, sort: string) => {
    const nested = templates[sort];
    if (nested !== undefined && depth > 0 && random.chance(0.6)) return `(${fillTemplate(random.pick(nested), depth - 1, random)})`;
    return fillTemplate(random.pick(leaves[sort] ?? []), depth, random);
  });
}
