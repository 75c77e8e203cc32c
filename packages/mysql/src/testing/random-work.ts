/**
 * A random workload for a source: varied statements under varied session settings, with row changes in between. The
 * server is expected to refuse some of them.
 */
import type { Random } from "@skein/base";
import type { TableDefinition } from "../core/table.ts";
import type { ServerFlavor } from "../ddl/core/lexer.ts";
import { randomStatement } from "./random-ddl.ts";

const quoted = (name: string) => `\`${name}\``;

/** Statements for one session, in order. */
export function randomWork(random: Random, tables: readonly TableDefinition[], flavor: ServerFlavor): readonly string[] {
  const choice = random.below(100);
  if (tables.length < 3 || choice < 35)
    return [...session(random, flavor), limited(random, randomStatement(random, tables, flavor), flavor)];
  if (choice < 70) return rows(random, random.pick(tables));
  return [...session(random, flavor), limited(random, larger(random, tables, flavor), flavor)];
}

/** Session settings that replication must take from the log. */
function session(random: Random, flavor: ServerFlavor): string[] {
  const all = [
    "set sql_mode = ''",
    "set sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT,NO_ZERO_DATE'",
    "set sql_mode = 'STRICT_ALL_TABLES,ALLOW_INVALID_DATES'",
    `set timestamp = ${random.between(1_000_000_000, 1_900_000_000)}.${random.between(100_000, 999_999)}`,
    `set auto_increment_increment = ${random.between(1, 9)}, auto_increment_offset = 2`,
    "set foreign_key_checks = 0",
    "set names latin1",
    "set time_zone = '+05:30'",
    ...(flavor === "mariadb" ? ["set check_constraint_checks = 0", "set sql_mode = 'ORACLE'"] : []),
  ];
  return Array.from({ length: random.pick([0, 0, 1, 2]) }, () => random.pick(all));
}

function limited(random: Random, sql: string, flavor: ServerFlavor): string {
  return flavor === "mariadb" && random.chance(0.1) ? `set statement lock_wait_timeout = 9, max_statement_time = 9 for ${sql}` : sql;
}

function rows(random: Random, table: TableDefinition): string[] {
  const name = quoted(table.name);
  const column = random.pick(table.columns);
  const values = ["1", "7", "'2021-03-04'", "'abc'", "'Zebra'", "null", "default", String(random.below(1000))];
  const insert = `insert ignore into ${name} (${quoted(column.name)}) values (${random.pick(values)}), (${random.pick(values)}), (${random.pick(values)})`;
  const all = [
    insert,
    insert,
    `insert ignore into ${name} select * from ${name} limit 3`,
    `update ignore ${name} set ${quoted(column.name)} = ${random.pick(values)} limit 5`,
    `delete from ${name} limit 2`,
  ];
  return Array.from({ length: random.between(1, 3) }, () => random.pick(all));
}

/** Forms that concern several tables or several changes at once. */
function larger(random: Random, tables: readonly TableDefinition[], flavor: ServerFlavor): string {
  const [one, two] = [random.pick(tables), random.pick(tables)];
  const [a, b] = [quoted(one.name), quoted(two.name)];
  const [first, second] = [random.pick(one.columns).name, random.pick(one.columns).name];
  const next = random.below(40);
  const all = [
    `rename table ${a} to swap, ${b} to ${a}, swap to ${b}`,
    `rename table ${a} to t${next}, ${b} to ${a}`,
    `alter table ${a} rename column ${quoted(first)} to ${quoted(second)}, rename column ${quoted(second)} to ${quoted(first)}`,
    `alter table ${a} rename to t${next}, add column late${next} int default ${next}`,
    `alter table ${a} add key (n${next}), add column twice${next} int as (n${next} * 2) stored, add column n${next} int default 4`,
    `alter table ${a} drop column ${quoted(first)}, add column ${quoted(first)} varchar(30) default 'new', order by ${a}.${quoted(second)}`,
    // Numbers are given in the order of the rows, which only a primary key makes the same everywhere.
    ...(one.indexes.some(({ kind }) => kind === "primary")
      ? [`alter table ${a} add column id${next} int auto_increment, add unique (id${next})`]
      : []),
    `drop table if exists ${a}, t${next}`,
    `truncate ${a}`,
    `alter table ${a} partition by hash (${quoted(first)}) partitions 3`,
    `alter table ${a} remove partitioning`,
    `alter table ${a} force`,
    `alter database character set ${random.pick(["utf8mb4", "latin1"])}`,
    `create table ${quoted(`tëst "${next}`)} (id int primary key comment 'ü', v varchar(9) default 'ß')`,
  ];
  const mariadb = [
    // MySQL logs the columns' collations where SHOW CREATE TABLE leaves them out.
    `create table t${next} as select * from ${a}`,
    `create table t${next} as select ${quoted(first)}, count(*) as many from ${a} group by 1`,
    `create or replace table ${a} like ${b}`,
    `create or replace table ${a} (id int primary key, v int) select 1 as id, 2 as v`,
    `create or replace index i${next} on ${a} (${quoted(first)})`,
    `create sequence if not exists s${next} start with ${next + 1} nocache`,
    `create table t${next} (id int primary key default (next value for s${next}), v int)`,
    `alter table if exists ${a} add column if not exists ${quoted(first)} int, drop column if exists gone`,
  ];
  return random.pick(flavor === "mariadb" ? [...all, ...mariadb] : all);
}
