import { list } from "./random-expressions.ts";

/** Expressions over the second row of the sample table. */
export const edgeCases = list`
  1/3*3; 2/3; 1/3 = 0.3333; 1/3 + 0e0; ROUND(2/3, 6); ROUND(1.5, 3); ROUND(n, id); ROUND(2.5e0); 1/0; 5 % 0; 7.9e0 DIV 2; '7' DIV 2
  0.1 + 0.2 = 0.3; CONCAT(1/3); 1/100000 > 0; NOT 1/100000; i/3 IN (2.3333, 1); JSON_CONTAINS('[[1], 2]', '1')
  -9223372036854775808; -9223372036854775809; - -9223372036854775808; big + 1; u + 1; -u; 0 - u; ABS(-9223372036854775808); 1e308 * 10
  1e309; POW(-1, 0.5); COT(0)
  1e15; 1e14; 1e-15; 1e-16; 1234567890123456.7e0; 1.2345678901234567e-7; -0e0; CAST(1.23456789 AS FLOAT); CAST(1e39 AS FLOAT); PI()
  PI() + 0.000000000000000000
  CAST(-1 AS UNSIGNED); CAST('-1' AS UNSIGNED); CAST('18446744073709551615' AS SIGNED); CAST(2.5e0 AS SIGNED); CAST(1e19 AS UNSIGNED)
  CAST(-1.5 AS UNSIGNED)
  CAST(1 AS DECIMAL(66)); CAST(1 AS DECIMAL(40,31)); CAST(1 AS DECIMAL(2,3)); CAST(69 AS YEAR); CAST('0' AS YEAR); CAST(1900 AS YEAR)
  CAST(d AS YEAR)
  CAST(x'ff' AS CHAR); CONVERT(x'e9' USING latin1); CONVERT(s USING ascii); CHAR(50089 USING utf8mb4); _latin1 x'e9'; 0x41 + 0
  b'1000001'; bits = 65; bits = b'1000001'; bits = '65'
  'ß' = 'ss'; 'ß' LIKE 'ss'; 'a' = 'a '; 'a' = 'a ' COLLATE utf8mb4_bin; BINARY 'a' = 'A'; s = ci; s LIKE ci; s = lat
  s COLLATE latin1_bin; s COLLATE nothing
  COLLATION(CONCAT(lat, 'a')); COLLATION(CONCAT(lat, s)); CHARSET(CONCAT(s, bin)); COLLATION(1); COERCIBILITY(s); COERCIBILITY(USER())
  UPPER('ßǆÿ'); LOWER('İΣ')
  'a%' LIKE 'a|%' ESCAPE '|'; 'a' LIKE 'a' ESCAPE 'xy'; 'a\\' LIKE 'a\\'; 123 LIKE '1%'; dt LIKE '2023-%'; POSITION('b' IN 'abc')
  REGEXP_LIKE('a', 'A', 'c'); REGEXP_LIKE('a\nb', '^b', 'm'); REGEXP_LIKE('a', 'a', 'z'); REGEXP_INSTR('äbcb', 'b', 1, 2, 1)
  REGEXP_REPLACE('ab', '(a)(b)', '$2$1'); REGEXP_REPLACE('ab', 'x*', '-'); REGEXP_REPLACE('Grüße ٣+¿', '[^[:alnum:][:punct:]]', '')
  DATE '2023-02-30'; TIME '1:60'; TIMESTAMP '2024-01-01 00:00:00+05:00'; d = 'soon'; d = ''; d > 0; d = '2024-02-29 00:00:01'
  DATE('0000-00-00'); MONTH('2024-00-00'); d = s; d != s; t = 1002030.45
  '2024-01-31' + INTERVAL 1 MONTH; '9999-12-31' + INTERVAL 1 DAY; d + INTERVAL '1.5' DAY; d + INTERVAL 1.5 DAY
  d + INTERVAL '-1 2' DAY_HOUR; d + INTERVAL '1 2 3' DAY_HOUR; d + INTERVAL '5' SECOND
  TO_DAYS('0000-01-01'); FROM_DAYS(1); UNIX_TIMESTAMP('1960-01-01'); UNIX_TIMESTAMP('2040-01-01 00:00:00.5')
  FROM_UNIXTIME(0, '%Y %T'); CONVERT_TZ(dt, 'x', '+00:00')
  STR_TO_DATE('9:05 pm', '%l:%i %p'); STR_TO_DATE('2024 60', '%Y %j'); STR_TO_DATE('2024-02', '%Y-%m')
  STR_TO_DATE('Feb 3 2024 x', '%b %e %Y'); TIMEDIFF(dt, t)
  GREATEST(1, '02'); GREATEST(10, '9'); GREATEST(d, '2024-3-1'); COALESCE(d, 0); IF(1, u, -1); IFNULL(bits, 0); NULLIF(e, 'x')
  y = '2024'; y = 24; y IN ('24', '1')
  INET_ATON('127.1'); INET_ATON('127.0.0.256'); HEX(INET6_ATON('::1')); INET6_NTOA(INET6_ATON('2001:DB8:0:0:1:0:0:1'))
  INET6_NTOA(INET6_ATON('::ffff:127.0.0.1')); IS_IPV4('1.2.3'); IS_IPV6('1::2::3')
  HEX(UUID_TO_BIN('00112233-4455-6677-8899-aabbccddeeff', 1)); BIN_TO_UUID(x'00112233445566778899aabbccddeeff', 1); UUID_TO_BIN('x')
  IS_UUID(UUID()); UUID() = UUID(); RAND(1) = RAND(1); RAND() < 1
  JSON_EXTRACT('x', '$'); JSON_EXTRACT(j, 'a'); JSON_EXTRACT(1, '$'); JSON_SET(j, '$.*', 1); JSON_REMOVE(j, '$'); JSON_OBJECT(NULL, 1)
  JSON_OBJECT('a'); JSON_ARRAY_INSERT(j, '$.a', 1); JSON_CONTAINS_PATH(j, 'x', '$')
  j -> '$.a[1]' + 1; j -> '$.a[2].b' = 'x'; j ->> '$.a[2].b' = 'X'; j -> '$."é"' = TRUE; j -> '$.bb' IS NULL; j ->> '$.a[2].b' = s
  CAST(j -> '$.a[1]' AS SIGNED); JSON_ARRAY(bin, 1.50, 1 = 1); JSON_SEARCH(j, 'one', 'X')
  EXTRACT(DAY_SECOND FROM dt); GREATEST(0.5 / 1.005, 4 / 1.5); NULLIF(1 / 100000, 0) * 100000; INSERT('é', 2, 1, 'x'); INSERT('e', 2, 1, 'x')
  SUBSTRING_INDEX('a:::b', '::', -1); 'M' BETWEEN 'a' AND 'z' COLLATE utf8mb4_bin; SUM(-0e0); JSON_VALUE(j, '$.a[1]')
  ABS(); ABS(1, 2); nothing(1); SHA2('a', 1); FROM_BASE64('a'); TO_BASE64(REPEAT('a', 60)); CONV('-1', 10, 16); HEX(-1.5)
  NOW() = CURRENT_TIMESTAMP; CURDATE() = DATE(NOW()); TIMEDIFF(NOW(), UTC_TIMESTAMP())`;

/** Where MySQL 8.0 answers otherwise, as the manual describes: the expression and Skein's result. */
export const knownDifferences: readonly (readonly [expression: string, result: string])[] = [
  ["lat = '😀'", '["0"]'],
  ["LOCATE('E', s)", '["2"]'],
  ["LOCATE('ss', 'aß')", '["0"]'],
  ["t = 'x'", "[null]"],
  ["STR_TO_DATE('31/02/24', '%d/%m/%y')", "[null]"],
  ["TIMEDIFF(d, dt)", '["838:59:59.000"]'],
  ["LEAST(d, 'x')", "error 1525"],
  ["y > d", "error 1525"],
  ["IF(1, 1, 0.50)", '["1.00"]'],
  ["EXTRACT(DAY_HOUR FROM DATE '2020-12-31')", '["3100"]'],
  ["JSON_UNQUOTE(CAST(t AS JSON))", '["100:20:30.450000"]'],
  ["CAST(COALESCE(d, ts) AS DOUBLE)", '["20240229000000"]'],
  ["FORMAT(-0.1e0, 0)", '["0"]'],
];
