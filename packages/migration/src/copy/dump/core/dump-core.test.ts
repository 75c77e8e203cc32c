import { expect, test } from "vitest";
import { dumpFileName, formatMetadata, parseDumpFileName, parseMetadata, skipsNumber } from "./dump-files.ts";
import { insertedColumns, insertedRows, rewriteInsert, SqlSplitter } from "./split-sql.ts";

test("file names carry any name and are read back", () => {
  for (const name of ["t", "a.b", "we/ird %", "日本", "x-schema", 'q"`']) {
    const data = { kind: "data", schema: name, table: name, number: "0000000010000" } as const;
    expect(parseDumpFileName(dumpFileName(data))).toEqual(data);
    expect(parseDumpFileName(dumpFileName({ kind: "schema", schema: name }))).toEqual({ kind: "schema", schema: name });
  }
  expect(parseDumpFileName("d.t-schema.sql")).toEqual({ kind: "table", schema: "d", table: "t" });
  expect(parseDumpFileName("d.t.00001.00002.sql")).toEqual({ kind: "data", schema: "d", table: "t", number: "00001.00002" });
  expect(parseDumpFileName("d.v-schema-view.sql")).toBeNull();
  expect(parseDumpFileName("notes.txt")).toBeNull();
});

test("metadata: written as documented; GTIDs over several lines, a second location, and none are read", () => {
  const position = { file: "bin.000001", offset: 2022, gtidSet: null };
  const text = formatMetadata("2024-01-01 00:00:00", "2024-01-01 00:00:01", { position, after: { ...position, offset: 3000 } });
  expect(parseMetadata(text, "mysql")).toEqual({ position, after: { ...position, offset: 3000 } });
  const gtids = "24bc7850-2c16-11e6-a073-0242ac110002:1-9,\n24bc7850-2c16-11e6-a073-0242ac110003:1-5";
  const read = parseMetadata(
    `Started dump at: x\nSHOW BINARY LOG STATUS:\n\tLog: b.000002\n\tPos: 4\n\tGTID:${gtids}\n\nFinished dump at: y\n`,
    "mysql",
  );
  expect(read?.position.gtidSet?.toString()).toContain("110003:1-5");
  expect(parseMetadata("Started dump at: x\nFinished dump at: y\n", "mysql")).toBeNull();
  expect(() => parseMetadata("nonsense", "mysql")).toThrow(RangeError);
});

test("metadata tells which binlog its position belongs to, unless the position was edited", () => {
  const position = { file: "bin.000001", offset: 2022, gtidSet: null };
  const landmark = { owner: "7", file: "bin.000001", sizeBytes: 2022, createdSeconds: 1_700_000_000 };
  const text = formatMetadata("x", "y", { position, after: null, landmark });
  expect(parseMetadata(text, "mariadb")).toEqual({ position, after: null, landmark });
  expect(parseMetadata(text.replace("Pos: 2022", "Pos: 4"), "mariadb")?.landmark).toBeUndefined();
});

test("statements are the same wherever the stream is cut", () => {
  const text = "/*!40101 SET NAMES binary;*/;\nINSERT INTO `a``;` VALUES (1,'x;''\\';','\\\\'),(2,\";\");\n-- note;\n# note;\nSET a=1;";
  const whole = (() => {
    const splitter = new SqlSplitter({ statementBytesMax: 1000 });
    return [...splitter.feed(Buffer.from(text)), ...splitter.end()].map(({ statement, endOffset }) => [statement.toString(), endOffset]);
  })();
  expect(whole).toHaveLength(3);
  for (let cut = 1; cut < text.length; cut++) {
    const splitter = new SqlSplitter({ statementBytesMax: 1000 });
    const parts = [...splitter.feed(Buffer.from(text.slice(0, cut))), ...splitter.feed(Buffer.from(text.slice(cut))), ...splitter.end()];
    expect(parts.map(({ statement, endOffset }) => [statement.toString(), endOffset])).toEqual(whole);
  }
  const broken = new SqlSplitter({ statementBytesMax: 1000 });
  broken.feed(Buffer.from("INSERT INTO a VALUES ('x"));
  expect(() => broken.end()).toThrow("in the middle of a statement");
  expect(() => new SqlSplitter({ statementBytesMax: 10 }).feed(Buffer.from("x".repeat(100)))).toThrow("larger than 10");
});

test("an INSERT for another table keeps its rows", () => {
  const to = { verb: "REPLACE", name: "`x`.`y`", names: ["`c`"], extraNames: [], extraLiterals: [] };
  expect(rewriteInsert("\nINSERT INTO `t` (`a`,`b``)`) VALUES\n(1,')'),(2,'')", to)).toBe(
    "REPLACE INTO `x`.`y` (`a`,`b``)`) VALUES (1,')'),(2,'')",
  );
  expect(rewriteInsert("INSERT INTO `d`.`t` VALUES (1)", to)).toBe("REPLACE INTO `x`.`y` (`c`) VALUES (1)");
  expect(rewriteInsert("INSERT INTO t (`a`) VALUES ('(\\')'),(NOW(6))", { ...to, extraNames: ["`p`"], extraLiterals: ["'1'"] })).toBe(
    "REPLACE INTO `x`.`y` (`a`,`p`) VALUES ('(\\')','1'),(NOW(6),'1')",
  );
  expect(rewriteInsert("DROP TABLE t", to)).toBeNull();
});

test("the columns and quoted values of an INSERT are read back", () => {
  const statement = "INSERT INTO `t` (`a``,b`, c) VALUES\n(1,_latin1'it''s \\'),(\\0'),\n(CONVERT(\"x\" USING ascii), ''),(NULL, 'NULL')";
  expect(insertedColumns(statement)).toEqual(["a`,b", "c"]);
  expect([...insertedRows(statement)]).toEqual([
    ["1", "it's '),(\0"],
    ["x", ""],
    [null, "NULL"],
  ]);
  expect(insertedColumns("INSERT INTO t VALUES (1)")).toBeNull();
});

test("hexadecimal literals of a dump are read as their bytes", () => {
  expect([...insertedRows("INSERT INTO t VALUES (x'61', 0x6162, '0x61')")]).toEqual([["a", "ab", "0x61"]]);
});

test.each([
  [[""], false],
  [["00000", "00001"], false],
  [["00000.00000", "00000.00001", "00001.00000"], false],
  [["0000000000000", "0000000010000"], false],
  [["00000", "00002"], true],
  [["00001"], true],
  [["0000000000000", "0000000020000"], true],
])("the data files %j skip a number: %s", (numbers, skips) => expect(skipsNumber(numbers)).toBe(skips));
