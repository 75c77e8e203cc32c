import { expect, test } from "vitest";
import { parseStatement } from "../ddl/core/parser.ts";
import { printStatement } from "../ddl/core/printer.ts";
import { type TypeName, typeFacts } from "./type-facts.ts";

const arguments_: Partial<Record<TypeName, string>> = { varchar: "(9)", varbinary: "(9)", enum: "('a')", set: "('a')", vector: "(3)" };
const names = Object.keys(typeFacts) as TypeName[];
const typeOf = (word: string, name: TypeName) => {
  const statement = parseStatement(`CREATE TABLE t (c ${word}${arguments_[name] ?? ""})`, { flavor: "mariadb", version: 120_000 });
  return statement.kind === "createTable" ? statement.columns[0]?.type.name : undefined;
};

test.each(names)("%s is read by each of its words", (name) => {
  for (const word of [name, ...(typeFacts[name].synonyms ?? [])]) expect(typeOf(word, name), word).toBe(name);
});

test.each(names.filter((name) => typeFacts[name].textForm !== undefined))("%s has a type that MySQL knows", (name) => {
  const statement = parseStatement(`CREATE TABLE t (c ${name})`, { flavor: "mariadb", version: 120_000 });
  const { name: there, length } = typeFacts[name].textForm ?? {};
  expect(printStatement(statement, { dialect: "mysql" })).toContain(`\`c\` ${there}${length === undefined ? "" : `(${length})`}`);
});

// These facts are optional in a row, so the compiler does not miss them.
test.each(names)("%s has the facts that its family needs", (name) => {
  const { family, loggedAs, bits, displayWidths, digits, highest, textLength, hasDate, hasClock, packed, textForm } = typeFacts[name];
  expect(loggedAs !== undefined).toBe(["integer", "float", "temporal", "members"].includes(family));
  for (const fact of [bits, displayWidths]) expect(fact !== undefined).toBe(family === "integer" && name !== "year");
  for (const fact of [digits, highest]) expect(fact !== undefined).toBe(family === "float");
  expect(textLength !== undefined).toBe(family === "temporal" || name === "year");
  expect(hasDate === true || hasClock === true).toBe(family === "temporal");
  expect(packed !== undefined).toBe(family === "fixedBytes" && textForm !== undefined);
});
