/**
 * Compares two definitions that servers have printed, whatever way led to them. What a faithful translation changes (display widths,
 * the spelling of expressions, generated names of constraints, the nearest collation) is no difference.
 */

import {
  type ColumnDefinition,
  type ColumnType,
  canonicalDefault,
  type DdlDialect,
  type ForeignKeyDefinition,
  findColumn,
  type IndexDefinition,
  isBytesType,
  isLargeType,
  isRowEnd,
  isRowStart,
  isSameCondition,
  isSameExpression,
  isUnique,
  mapCharset,
  mapCollation,
  quoteTable,
  quoteText,
  type ServerFlavor,
  sameName,
  type TableDefinition,
  type TypeName,
  typeFacts,
  unhashedPart,
  unionParts,
  unquote,
} from "@skein/mysql";
import { mentions } from "../../check/core/dependencies.ts";
import type { Router } from "../../filter/core/router.ts";
import { isCascading } from "../../sync/rows/core/foreign-key-roles.ts";
import { hasEmoji, printedText } from "./emoji.ts";
import { hashedPartitions, partitionBounds } from "./partition-bounds.ts";
import { maskRemotePassword } from "./remote-password.ts";
import { isShortYear } from "./short-years.ts";
import { jsonCheckedColumn } from "./shown-table.ts";

export interface Families {
  readonly source: ServerFlavor;
  readonly target: DdlDialect;
  /** Those that a way back restores. */
  readonly formerCollations?: readonly string[] | undefined;
  /** The target has the types that the source's stand for. */
  readonly isWayBack?: boolean | undefined;
}

interface Sides extends Families {
  /** The JSON, UUID and INET columns of either table, if the other server keeps them as text, with whatever collation suits. */
  readonly standIns: readonly ColumnDefinition[];
}

/** JSON, UUID and INET: written as text, and stored in another form. */
export const hasOwnForm = ({ type }: ColumnDefinition): boolean => type.name === "json" || typeFacts[type.name].textForm !== undefined;

/** The details of each part of a table, such as the type of "column a", in a form that is equal where the servers behave alike. */
type Facts = Map<string, Readonly<Record<string, string | undefined>>>;

/** One phrase per difference; empty if there is none. */
export function definitionDifferences(source: TableDefinition, target: TableDefinition, servers: Families): string[] {
  const families = {
    ...servers,
    standIns: servers.source === servers.target ? [] : [...source.columns, ...target.columns].filter(hasOwnForm),
  };
  const [ours, theirs] = [factsOf(source, families), factsOf(withSourceIndexNames(target, source), families)];
  const differences = [...new Set([...ours.keys(), ...theirs.keys()])].flatMap((part) => {
    const [own, other] = [ours.get(part), theirs.get(part)];
    if (own === undefined || other === undefined) return [`${part} is only in the ${own === undefined ? "target" : "source"}`];
    return Object.keys(own)
      .filter((detail) => own[detail] !== other[detail])
      .map((detail) => `${part}: ${detail} is ${own[detail] || "none"} in the source and ${other[detail] || "none"} in the target`);
  });
  return [
    ...differences,
    ...constraintDifferences(source, target),
    ...blobDifferences(source, target, families),
    ...hexDifferences(source, target, families),
    ...(families.source === "mysql" && families.target === "mariadb" ? uncheckedJson(source, target) : []),
    ...(families.source === families.target ? [] : [...source.columns.flatMap(binaryMembers), ...targetFeatures(target, families)]),
    ...(families.source === families.target || families.isWayBack === true ? [] : stricterTypes(source, target)),
    ...expressionDifferences(source, target, families),
  ];
}

/** Where the target's keys need extracted columns, the shards' ids repeat. A cascade by the id alone then hits the rows of all shards. */
export function crossShardCascades(source: TableDefinition, target: TableDefinition, router: Router): string[] {
  const extractedOf = (schema: string, table: string) => router.route(schema, table).extracted.map(({ column }) => column.toLowerCase());
  const keyed = new Set(target.indexes.filter(isUnique).flatMap(({ parts }) => parts.map(({ column }) => column?.toLowerCase())));
  return source.foreignKeys.flatMap((key) => {
    const needed = extractedOf(key.referencedSchema ?? source.schema, key.referencedTable).filter((column) => keyed.has(column));
    const isUnchanged = target.foreignKeys.some((other) => keyLabel(other) === keyLabel(key));
    return needed.length > 0 && isUnchanged && isCascading([key.onDelete, key.onUpdate])
      ? `foreign key ${key.name} lacks ${needed.join(", ")} in the target, so it also changes the rows of other shards`
      : [];
  });
}

/**
 * Keys that agree in all but their parent. `source` has the names that the routes give its parents. `foldName` is the target's, which
 * may print names in lower case.
 */
export function parentDifferences(source: TableDefinition, target: TableDefinition, foldName: (name: string) => string): string[] {
  const parentsOf = ({ schema, foreignKeys }: TableDefinition, label: string) =>
    foreignKeys
      .filter((key) => keyLabel(key) === label)
      .map(({ referencedSchema, referencedTable }) => foldName(quoteTable(referencedSchema ?? schema, referencedTable)));
  return [...new Set(source.foreignKeys.map(keyLabel))].flatMap((label) => {
    const [own, other] = [source, target].map((table) => [...new Set(parentsOf(table, label))].sort().join(" and "));
    return own === other || other === "" ? [] : [`${label} references ${other} in the target instead of ${own}`];
  });
}

/** Like `parentDifferences`. The order counts, since inserts go to the first or the last part. */
export function unionDifferences(source: TableDefinition, target: TableDefinition, foldName: (name: string) => string): string[] {
  const [own, other] = [source, target].map((table) =>
    unionParts(table)
      .map(({ schema, name }) => foldName(quoteTable(schema, name)))
      .join(", "),
  );
  return own === other ? [] : [`its UNION has ${other || "no parts"} in the target instead of ${own || "none"}`];
}

/**
 * The order decides which row an ON DUPLICATE KEY UPDATE changes. It takes two texts of SHOW CREATE TABLE, since CREATE TABLE sorts the
 * keys, and so does the parser. A text in another form shows no order.
 */
export function keyOrderDifferences(source: string, target: string): string[] {
  const namesIn = (text: string) => [...text.matchAll(/^ {2}UNIQUE KEY (`(?:[^`]|``)+`)/gm)].map(([, name]) => name);
  const [own, other] = [namesIn(source), namesIn(target)];
  if (own.length !== other.length || own.join() === other.join()) return [];
  return [`the order of unique keys is ${own.join()} in the source and ${other.join()} in the target`];
}

/** MariaDB encodes the text of a BLOB's default in the table's charset, and others in the statement's. */
function blobDifferences({ charset, columns }: TableDefinition, target: TableDefinition, families: Families): string[] {
  if (families.source !== "mariadb" || families.target === "mariadb" || /^(?:utf8|binary)/.test(charset)) return [];
  const isText = (column?: ColumnDefinition) => /[^\0-~]/.test(column?.defaultSql ?? "");
  return columns
    .filter(
      (column) =>
        isBytesType(column.type.name) && isLargeType(column.type.name) && isText(column) && isText(findColumn(target.columns, column.name)),
    )
    .map(({ name }) => `column ${name}: default is in ${charset} in the source and in UTF-8 in the target`);
}

/** Servers print the bytes of a BLOB's default in many forms, of which only hex is certain. */
function hexDifferences(source: TableDefinition, target: TableDefinition, families: Families): string[] {
  const hexOf = (column?: ColumnDefinition) =>
    column !== undefined && isLargeType(column.type.name) && defaultText(column, families) === someBytes
      ? /^\(?(?:0x|x')([\da-f]+)'?\)?$/i.exec(column.defaultSql ?? "")?.[1]?.toLowerCase()
      : undefined;
  return source.columns.flatMap((column) => {
    const [own, other] = [hexOf(column), hexOf(findColumn(target.columns, column.name))];
    const differs = own !== undefined && other !== undefined && own !== other;
    return differs ? `column ${column.name}: default is 0x${own} in the source and 0x${other} in the target` : [];
  });
}

/** In MariaDB, only its check tells JSON from text. */
function uncheckedJson(source: TableDefinition, target: TableDefinition): string[] {
  const checked = jsonCheckedColumns(target);
  return source.columns
    .filter(({ type, generated }) => type.name === "json" && generated === undefined)
    .filter(({ name }) => findColumn(target.columns, name)?.type.name === "longtext" && !checked.has(name.toLowerCase()))
    .map(({ name }) => `column ${name} is JSON in the source, and takes any text in the target`);
}

/** In lower case. */
function jsonCheckedColumns({ checks, columns }: TableDefinition): Set<string | undefined> {
  const all = [...checks.map(({ expression }) => expression), ...columns.flatMap(({ check }) => check ?? [])];
  return new Set(all.map((check) => jsonCheckedColumn(check)?.toLowerCase()));
}

/** Text stands for these types in the other family, but they do not stand for text. No translation makes them. */
function stricterTypes(source: TableDefinition, target: TableDefinition): string[] {
  const checked = jsonCheckedColumns(source);
  return source.columns.flatMap(({ name, type, generated }) => {
    const there = findColumn(target.columns, name);
    if (there === undefined || generated !== undefined) return [];
    if (isShortYear(there.type) && !isShortYear(type)) return `column ${name} is a YEAR(2) only in the target`;
    if (typeFacts[type.name].family !== "text" || !hasOwnForm(there)) return [];
    const isJsonInBoth = there.type.name === "json" && checked.has(name.toLowerCase());
    return isJsonInBoth ? [] : `column ${name} takes any text in the source, and is ${there.type.name.toUpperCase()} in the target`;
  });
}

/** A definition holds members as text, so it cannot tell the byte FF from the letter ÿ. */
function binaryMembers({ name, type }: ColumnDefinition): string[] {
  const isAmbiguous = type.charset === "binary" && type.members?.some((member) => /[\x80-\xff]/.test(member));
  return isAmbiguous ? [`column ${name}: members that are not UTF-8 have other bytes in the target`] : [];
}

/** What only the target's family enforces. No translation adds it, but a table that the user prepared may have it. */
function targetFeatures({ options = [], columns }: TableDefinition, { source, target }: Families): string[] {
  if (target === "mariadb") return options.includes("WITH SYSTEM VERSIONING") ? ["system versioning is only in the target"] : [];
  const restricted = source === "mariadb" ? columns.filter(({ type }) => type.srid !== undefined) : [];
  return restricted.map(({ name, type }) => `column ${name}: only the target demands SRID ${type.srid}`);
}

/** An application drops its constraints by the names that it gave them, also those that are not enforced. */
function constraintDifferences(source: TableDefinition, target: TableDefinition): string[] {
  const keys = source.foreignKeys.flatMap((key) =>
    otherName(
      "foreign key",
      key,
      target.foreignKeys.filter((other) => keyLabel(other) === keyLabel(key)),
    ),
  );
  const checks = source.checks.flatMap((check) => {
    if (target.checks.some(({ name }) => name === check.name)) return [];
    const twins = target.checks.filter(({ expression }) => isSameCondition(expression, check.expression));
    return twins.length === 0 && !check.enforced
      ? `check ${check.name}, which is not enforced, is only in the source`
      : otherName("check", check, twins);
  });
  const there = Map.groupBy(target.foreignKeys, keyLabel);
  const doubled = [...Map.groupBy(source.foreignKeys, keyLabel)].flatMap(([label, { length }]) => {
    const count = there.get(label)?.length ?? length;
    return count === length ? [] : `${label}: the source has ${length} of these and the target ${count}`;
  });
  return [...keys, ...doubled, ...checks];
}

function otherName(kind: string, own: { readonly name: string }, twins: readonly { readonly name: string }[]): string[] {
  const isGenerated = /(?:^|_ibfk_|_chk_|^CONSTRAINT_)\d+$/.test(own.name);
  if (isGenerated || twins[0] === undefined || twins.some((twin) => stemOf(twin) === stemOf(own))) return [];
  return [`${kind} ${own.name} is named ${twins[0].name} in the target`];
}

/** pt-online-schema-change adds or removes leading underscores in the name of a constraint. */
const stemOf = ({ name }: { readonly name: string }): string => name.replace(/^_+/, "");

/** Names of indexes ignore case, and the index that a foreign key brought follows its name. */
function withSourceIndexNames(target: TableDefinition, source: TableDefinition): TableDefinition {
  const columnsOf = ({ parts }: IndexDefinition) => parts.map(({ column }) => column).join();
  const keys = new Set(source.foreignKeys.map(({ columns }) => columns.join()));
  const unmatched = (own: TableDefinition, other: TableDefinition) =>
    own.indexes.filter(
      (index) => index.kind === "index" && keys.has(columnsOf(index)) && !other.indexes.some(({ name }) => name === index.name),
    );
  const names = new Map<IndexDefinition, string>();
  for (const own of unmatched(source, target)) {
    const twin = unmatched(target, source).find((index) => !names.has(index) && stemOf(index) === stemOf(own));
    if (twin !== undefined) names.set(twin, own.name);
  }
  const nameOf = (index: IndexDefinition) => names.get(index) ?? source.indexes.find(({ name }) => sameName(name, index.name))?.name;
  return { ...target, indexes: target.indexes.map((index) => ({ ...index, name: nameOf(index) ?? index.name })) };
}

/** Of the expressions that both tables have. Those that one lacks are among the facts. */
function expressionDifferences(source: TableDefinition, target: TableDefinition, families: Sides): string[] {
  const [ours, theirs] = [expressionsOf(source, families), expressionsOf(target, families)];
  const differences = [...ours].flatMap(([label, own]) => {
    const other = theirs.get(label);
    return other === undefined || isSameExpression(own, other) ? [] : [`${label} is ${own} in the source and ${other} in the target`];
  });
  // Checks are matched by meaning, since their generated names differ.
  const [own, other] = [checksOf(source, families), checksOf(target, families)];
  if (own.length !== other.length) return differences;
  const onlyIn = (side: string, some: readonly string[], others: readonly string[]) =>
    some.filter((check) => !others.some((one) => isSameCondition(check, one))).map((check) => `check ${check} is only in the ${side}`);
  const missing = onlyIn("source", own, other);
  // The source may have one check twice.
  return [...differences, ...(missing.length > 0 ? missing : onlyIn("target", other, own))];
}

function expressionsOf({ columns, indexes, partitioning = "" }: TableDefinition, families: Families): Map<string, string> {
  const expressions = new Map<string, string>();
  for (const column of columns) {
    if (column.generated !== undefined) expressions.set(`column ${column.name}: expression`, column.generated.expression);
    if (defaultText(column, families) === computed) expressions.set(`column ${column.name}: default`, column.defaultSql ?? "");
  }
  for (const { name, parts } of indexes)
    for (const [at, { expression }] of parts.entries())
      if (expression !== undefined) expressions.set(`index ${name}: part ${at + 1}`, expression);
  for (const [at, level] of partitionLevels(partitioning).entries()) {
    const expression = /^\s*(?:RANGE|LIST|(?:LINEAR )?HASH)\s*\((.*)\)/is.exec(level)?.[1];
    if (expression !== undefined) expressions.set(`table: ${at === 0 ? "" : "sub"}partitioning function`, expression);
  }
  return expressions;
}

/** How partitions are chosen, and then subpartitions, without their list. */
function partitionLevels(partitioning: string): string[] {
  return partitioning.replace(/\(\s*PARTITION\s.*/is, "").split(/\bSUBPARTITION BY\b/i);
}

/** Between families, without those that stand for the type JSON. */
function checksOf({ checks, columns }: TableDefinition, { target, standIns }: Sides): string[] {
  const all = [
    ...checks.filter(({ enforced }) => enforced).map(({ expression }) => expression),
    ...columns.flatMap(({ check }) => check ?? []),
  ];
  return all.filter((check) => {
    const name = jsonCheckedColumn(check);
    return name === undefined || (target !== "tidb" && findColumn(standIns, name) === undefined);
  });
}

function factsOf(table: TableDefinition, families: Sides): Facts {
  const isSameFamily = families.source === families.target;
  const facts: Facts = new Map();
  // Only MariaDB has a place for the bounds of system versioning.
  const columns = table.columns.filter((column) => isSameFamily || !(isRowStart(column) || isRowEnd(column)));
  for (const column of columns) facts.set(`column ${column.name}`, columnFacts(column, families));
  for (const index of table.indexes)
    facts.set(`index ${index.name}`, { definition: indexText(index, columns, families), comment: index.comment });
  for (const key of table.foreignKeys) facts.set(keyLabel(key), {});
  // A period refuses rows that end before they begin. Within a family it is among the options.
  for (const option of isSameFamily ? [] : (table.options ?? [])) if (/^PERIOD FOR (?!SYSTEM_TIME )/.test(option)) facts.set(option, {});
  facts.set("table", {
    "number of checks": String(checksOf(table, families).length),
    collation: collationOf(table.collation, families),
    comment: table.comment,
    engine:
      families.target === "tidb"
        ? undefined
        : table.engine?.replace(/^Aria$/, families.target === "mariadb" ? "Aria" : "InnoDB").toLowerCase(),
    partitioning: partitioningText(table, families),
    options: isSameFamily ? optionsText(table) : undefined,
    "column order": columns.map(({ name }) => name).join(),
  });
  return facts;
}

function keyLabel({ columns, referencedColumns, onDelete, onUpdate }: ForeignKeyDefinition): string {
  const [deletes, updates] = [onDelete, onUpdate].map((action = "RESTRICT") => action.replace("NO ACTION", "RESTRICT"));
  return `foreign key ${`(${columns.join()}) to (${referencedColumns.join()})`.toLowerCase()} ON DELETE ${deletes} ON UPDATE ${updates}`;
}

function columnFacts(column: ColumnDefinition, families: Sides): Record<string, string | undefined> {
  const { type, generated } = column;
  const isSameFamily = families.source === families.target;
  const { name, length } = isSameFamily ? type : (typeFacts[type.name].textForm ?? (type.name === "json" ? longText : type));
  const isStandIn = findColumn(families.standIns, column.name) !== undefined;
  return {
    type: typeText(name, length, type),
    charset: isStandIn && name === "longtext" ? mapCharset(type.charset ?? "utf8mb4", families.target).name : undefined,
    collation: isStandIn || typeof type.collation !== "string" ? undefined : collationOf(type.collation, families),
    nullability: column.nullable ? "NULL" : "NOT NULL",
    default: defaultText(column, families) ?? (getsDefaultNull(column, families) ? "NULL" : undefined),
    "automatic value": column.autoIncrement ? "AUTO_INCREMENT" : column.onUpdateSql && "ON UPDATE",
    generation: generated && (generated.stored ? "STORED" : "VIRTUAL"),
    visibility: column.invisible ? "INVISIBLE" : undefined,
    comment: column.comment,
    SRID: families.source === "mysql" ? type.srid?.toString() : undefined,
    attributes: isSameFamily ? column.attributes?.join(" ") : undefined,
  };
}

function typeText(name: TypeName, length: number | undefined, { members, decimals, unsigned, zerofill }: ColumnType): string {
  // Drivers read it as a boolean. MySQL prints no other display width without ZEROFILL.
  const isBoolean = name === "tinyint" && length === 1 && !unsigned;
  const size = typeFacts[name].family === "integer" && !zerofill && !isBoolean ? [] : [length, decimals || undefined];
  const parameters = members?.map((member) => (/^$|[,"]/.test(member) ? JSON.stringify(member) : member)) ?? size;
  const list = parameters.filter((parameter) => parameter !== undefined).join();
  return `${name}${list === "" ? "" : `(${list})`}${unsigned ? " unsigned" : ""}${zerofill ? " zerofill" : ""}`;
}

/** MySQL's DROP DEFAULT leaves a nullable column without any. MariaDB's leaves NULL, so it takes every insert that MySQL took. */
function getsDefaultNull({ nullable, generated }: ColumnDefinition, { source, target }: Families): boolean {
  return nullable && generated === undefined && source === "mysql" && target === "mariadb";
}

const computed = "an expression";
const someBytes = "some bytes";
const truthValues = new Map(Object.entries({ "(true)": "1", "(false)": "0" }));
const longText = { name: "longtext", length: undefined } as const;

function collationOf(collation: string, { target, formerCollations }: Families): string {
  return mapCollation(collation, target, new Set(formerCollations)).name;
}

/** Literals are compared by value. Expressions are compared separately. */
function defaultText({ defaultSql, type, generated, autoIncrement }: ColumnDefinition, { source, target }: Families): string | undefined {
  const isSameFamily = source === target;
  if (defaultSql === undefined || generated !== undefined || autoIncrement) return undefined;
  if (/^\(?NULL\)?$/i.test(defaultSql)) return "NULL";
  // A translation writes the second for the first, also between versions of MySQL.
  if (/^\((?:x|_binary ?)''\)$/.test(defaultSql)) return "''";
  // MySQL prints DEFAULT (-1) as (-(1)), and keeps the words TRUE and FALSE.
  const signed = truthValues.get(defaultSql) ?? defaultSql.replace(/^\(-\(([\d.]+)\)\)$/, "(-$1)");
  const bare = isSameFamily ? defaultSql : signed.replace(/^\((?:_\w+ ?)?('(?:[^'\\]|''|\\.)*'|-?[\d.]+|0x\w*)\)$/s, "$1");
  if (!/^(?:'(?:[^'\\]|''|\\.)*'|[-\d.e+]+|[bx]'\w*'|0x\w*)$/s.test(bare)) return computed;
  if (bare === "x''") return "''";
  if (isBytesType(type.name) && !isLargeType(type.name) && target !== "tidb") return bytesText(bare, type);
  const holdsBytes = isBytesType(type.name) || type.charset === "binary";
  if (holdsBytes && (/^0x|^x'|[^\0-~]/.test(bare) || (!isSameFamily && /[^ -~]|\\/.test(bare)))) return someBytes;
  // For an emoji in a short text, MariaDB prints a question mark, MySQL the bytes, and Skein's SQL server the emoji.
  const showsEmoji = !isLargeType(type.name) && hasEmoji(bare);
  const isBlurred = typeof type.charset === "string" && (showsEmoji || /^0x|\?/.test(bare));
  const shown = isBlurred ? quoteText(printedText({ type, defaultSql: bare }).replaceAll(/[?\P{ASCII}]+/gu, "?")) : bare;
  return canonicalDefault(shown, type, "mysql").replaceAll("\\'", "''");
}

/** Servers print the same bytes as a string or in hex, and MySQL does not pad those of an expression. */
function bytesText(literal: string, { name, length = 1 }: ColumnType): string {
  const hex = /^(?:0x|x')(\w*)/.exec(literal)?.[1] ?? Buffer.from(literal.startsWith("'") ? unquote(literal) : literal).toString("hex");
  const padded = name === "binary" ? hex.padEnd(length * 2, "0") : hex;
  return padded === "" ? "''" : `0x${padded.toLowerCase()}`;
}

function indexText(index: IndexDefinition, columns: readonly ColumnDefinition[], families: Families): string {
  const { kind, parts, invisible, using, options = [] } = index;
  const isSameFamily = families.source === families.target;
  const texts = parts.map(unhashedPart).flatMap(({ column, prefixLength, descending }) => {
    const name = column ?? "an expression";
    if (!isSameFamily && column !== null && !columns.some((one) => one.name === column)) return [];
    const prefix = prefixLength === undefined || kind === "spatial" ? "" : `(${prefixLength})`;
    return [`${name.toLowerCase()}${prefix}${descending && families.target !== "tidb" ? " DESC" : ""}`];
  });
  const method = isSameFamily && using === "hash" ? " USING HASH" : "";
  const parser = options.find((option) => option.startsWith("WITH PARSER"))?.replaceAll("`", "");
  // A vector index takes them from its server's settings, which the binlog omits.
  const search = options.map((option) => option.replaceAll(/[`']/g, "").toLowerCase()).filter((option) => /^(?:m|distance)=/.test(option));
  return [`${kind} (${texts.join()})${method}`, parser ?? [], search.toSorted(), invisible ? "invisible" : []].flat().join(" ");
}

/** The method, its columns, and the partitions' names, values or number. Those of system versioning come and go with each server's own history. */
function partitioningText({ partitioning = "", columns }: TableDefinition, { source, target }: Families): string | undefined {
  if (/^\s*SYSTEM_TIME/i.test(partitioning)) return source === target ? "SYSTEM_TIME" : undefined;
  const method = /^\s*(?:LINEAR )?\w+/.exec(partitioning)?.[0];
  const names = partitionBounds(partitioning).map(({ name, bound }) => `${name} ${bound}`.trim());
  const expressions = partitionLevels(partitioning).map((level) => /\((.*)\)/s.exec(level)?.[1] ?? "");
  const inputs = expressions.map((text) => `(${columns.flatMap(({ name }) => (mentions(text, name) ? name : [])).join()})`);
  return (
    method && [method.trim(), ...inputs, ...names, ...hashedPartitions(partitioning)].join(" ").replaceAll(/'[^']*'|[^']+/g, lowerCode)
  );
}

const lowerCode = (part: string): string => (part.startsWith("'") ? part : part.toLowerCase());

/** Without the options that name a server's folders or routed tables, those that Aria adds by a server's setting, and passwords. */
function optionsText({ options = [], rowFormat, engine }: TableDefinition): string {
  const isSetting = (option: string) => engine === "Aria" && option.startsWith("PAGE_CHECKSUM");
  const kept = options.filter((option) => !/^(?:\w+ DIRECTORY|UNION|TABLESPACE)\b/.test(option) && !isSetting(option));
  const shown = kept.map(maskRemotePassword);
  return [...shown, ...(rowFormat === undefined ? [] : [`ROW_FORMAT=${rowFormat}`])].sort().join(" ");
}
