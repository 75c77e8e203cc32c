import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { createText } from "./create-text.ts";

test.each([
  ["ARCHIVE", " DEFAULT CHARSET=latin1"],
  ["InnoDB", " AUTO_INCREMENT=3 DEFAULT CHARSET=latin1"],
])("a table of engine %s takes the rows that are copied, whatever their numbers", (engine, rest) => {
  const create = (options: string) =>
    `CREATE TABLE \`log\` (\n  \`id\` int NOT NULL AUTO_INCREMENT,\n  PRIMARY KEY (\`id\`)\n) ENGINE=${engine}${options}`;
  const source = create(" AUTO_INCREMENT=3 DEFAULT CHARSET=latin1");
  const written = createText(source, parseCreateTable(source, { flavor: "mysql", schema: "s" }), {
    flavor: "mysql",
    routes: { table: (schema, name) => ({ schema, name }), schema: (schema) => schema },
    without: new Set(),
    referenceSystems: new Map(),
  });
  expect(written?.text).toBe(create(rest));
});

test("names and comments with line breaks stay whole", () => {
  const source = "CREATE TABLE `t` (\n  `a\n) b` int(11) NOT NULL COMMENT 'x\n  KEY `k` (`a`)',\n  KEY `k` (`a\n) b`)\n) ENGINE=InnoDB";
  const written = createText(source, parseCreateTable(source, { flavor: "mariadb", schema: "s" }), {
    flavor: "mariadb",
    routes: { schema: (schema) => schema, table: (schema, name) => ({ schema, name }) },
    without: new Set(["k"]),
    referenceSystems: new Map(),
  });
  expect(written?.text).toBe("CREATE TABLE `t` (\n  `a\n) b` int(11) NOT NULL COMMENT 'x\n  KEY `k` (`a`)'\n) ENGINE=InnoDB");
});

test("the source's folder is left out, but not a string that looks like one", () => {
  const table = "CREATE TABLE `t` (\n  `a` int(11) NOT NULL\n) ENGINE=InnoDB COMMENT='was DATA DIRECTORY=''/old'' once'";
  const source = `${table} DATA DIRECTORY='/disk/'`;
  const written = createText(source, parseCreateTable(source, { flavor: "mariadb", schema: "s" }), {
    flavor: "mariadb",
    routes: { schema: (schema) => schema, table: (schema, name) => ({ schema, name }) },
    without: new Set(),
    referenceSystems: new Map(),
  });
  expect(written?.text).toBe(table.padEnd(source.length));
});
