import { list } from "./random-expressions.ts";

const numbers = list`
  0; 1; -1; 3; 127; 128; 256; 70; 1901; 2.5; -0.5; 99.995; 2.5e0; 1e30; -1e300; 18446744073709551615; -9223372036854775809; 1/3`;
const numerals = list`''; '0'; ' 12 '; '1.5'; '1e2'; '12abc'; 'abc'; '-7'; '1e70'; 0x41; TRUE; DATE '2024-02-29'`;
const texts = list`''; 'a'; 'ab  '; 'abcd'; 'é€😀'; 'Ж'; x'61ff62'; 12; 1.50; 12345; REPEAT('é', 200); DATE '2024-02-29'`;
const dates = list`
  '2024-02-29'; '2023-02-29'; '0000-00-00'; '2024-00-10'; '24-1-2 3:4:5'; '2024/01/02 03.04.05'; '20240102030405.678'; '240102'
  20240102; 240102030405; 101; 0; 5; ''; 'x'
  '2024-12-31 23:59:59.9996'; '9999-12-31 23:59:59.9999'; '1970-01-01 02:00:00'; '1970-01-01 02:00:01'; '2038-01-19 05:14:08'
  '2024-01-02T03:04:05Z'
  '2024-01-02 03:04:05-08:00'; '2024-01-02 24:00:00'; '2024-01-02 03'; '2024-01-02x'; TIMESTAMP '2024-01-02 03:04:05.5'`;
const times = list`
  '1:2:3'; '10:20'; '-1 2:03'; '12'; 1234; -1234.567; 61; '838:59:59'; '839:00:00'; 9000000; '1:60'; '23:59:59.996'
  '2024-01-02 03:04:05'; 20240102030405; ''; 'x'; '1:2x'`;
const members = list`'a'; 'A '; 'c'; 'b,a'; 'a,a'; 'a,x'; 'x'; ''; 0; 1; 3; 9; '2'; '9'; 1.6`;
const documents = list`
  '{"b":1,"aa":2,"b":3}'; '[1.0,1e2,-0,1.50,18446744073709551615,18446744073709551616]'; '"\\u00e9\\n"'; '"\\ud800"'; 'null'; ''
  '{a:1}'; '[1,]'; 1; x'31'; '1e999'; '{"__proto__":1}'`;

const groups: readonly [types: string[], values: string[]][] = [
  [
    list`
      TINYINT; TINYINT UNSIGNED; MEDIUMINT(5) ZEROFILL; BIGINT; BIGINT UNSIGNED; DECIMAL(4,2); DECIMAL(40,12) UNSIGNED; FLOAT; DOUBLE
      DOUBLE(5,2); YEAR; BIT(9)`,
    [...numbers, ...numerals],
  ],
  [
    list`
      CHAR(3); VARCHAR(3); VARCHAR(3) CHARSET latin1; VARCHAR(3) CHARSET utf8mb3; CHAR(3) CHARSET ascii; TINYTEXT; BINARY(3); VARBINARY(3)
      TINYBLOB`,
    texts,
  ],
  [list`DATE; DATETIME; DATETIME(3); TIMESTAMP(2) NULL`, dates],
  [list`TIME; TIME(2)`, times],
  [list`ENUM('a','b','ç'); SET('a','b','ç')`, members],
  [["JSON"], documents],
];

const columns = groups.flatMap(([types, values]) => types.map((type) => ({ type, values })));

export const assignmentTable = `CREATE TABLE assigned (id INT PRIMARY KEY, ${columns.map(({ type }, at) => `c${at} ${type}`).join(", ")})`;

/** Stores each value in each type of its group, and reads it back. */
export function* assignmentStatements(): Generator<string> {
  let id = 0;
  for (const [at, { type, values }] of columns.entries())
    for (const value of values) {
      yield `INSERT INTO assigned (id, c${at}) VALUES (${++id}, ${value}) -- ${type}`;
      yield `SELECT c${at} FROM assigned WHERE id = ${id} -- ${value} in ${type}`;
    }
}
