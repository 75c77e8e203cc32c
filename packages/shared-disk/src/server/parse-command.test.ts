import { expect, test } from "vitest";
import { parseCommand } from "./parse-command.ts";

test.each([
  ["/* c */ Alter database\nadd node logfile '+L/a' size 64,'+L/b' SIZE 65;", { files: [{ path: "+L/a" }, { sizeMb: 65 }] }],
  ["alter database add node logfile '+L/a' size 64", { kind: "malformed" }],
  ["alter database open force", { status: "OPEN" }],
  ["alter database standby;", { mode: "STANDBY" }],
  ["alter database resize logfile '+L/a' to 99", { kind: "resizeLog", file: { path: "+L/a", sizeMb: 99 } }],
  ["alter database rename logfile 'a', 'b' to 'c', 'd'", { kind: "renameLogs", from: ["a", "b"], to: ["c", "d"] }],
  ["alter database rename logfile 'a', 'b' to 'c'", { kind: "malformed", form: "ALTER DATABASE RENAME LOGFILE 'path' TO 'path'" }],
  ["alter database noarchivelog", { kind: "unsupported", what: "NOARCHIVELOG" }],
])("%j is one of dmserver's statements", (statement, command) => {
  expect(parseCommand(statement)).toMatchObject(command);
});

test.each(["alter database mount charset utf8", "alter database `mount`", "stop instance; select 1", "alter table t comment 'a\\'", ""])(
  "%j is left to the SQL parser",
  (statement) => expect(parseCommand(statement)).toBeNull(),
);
