import { MysqlConnectionError, parsePosition, type QueryEvent } from "@skein/mysql";
import { expect, test } from "vitest";
import { asCodedError, dmErrors } from "../errors.ts";
import { isResumable } from "../worker/core/auto-resume.ts";
import { Operators } from "./core/operators.ts";
import { runOperatorCommand, withPlace } from "./error-commands.ts";

const at = (offset: number) => parsePosition(`mysql-bin.000001:${offset}`);
const skip = (operators: Operators) =>
  runOperatorCommand(operators, { op: "Skip", binlogPos: "", sqls: [] }, { sourceId: "a", flavor: "mysql" });

test("an error is forgotten once the stream has passed it", () => {
  const operators = new Operators();
  operators.noteError({ position: at(100), isDdl: true });
  operators.noteConflict(null);
  operators.noteApplied(at(100));
  skip(operators);
  expect(operators.at(at(100))).toHaveLength(1);
  operators.noteApplied(at(200));
  expect(() => skip(operators)).toThrow("source 'a' has no error");
});

test("a conflict stands until it is solved, however far the stream has gone", () => {
  const operators = new Operators();
  operators.noteError({ position: at(300), isDdl: false });
  operators.noteConflict(at(100));
  operators.noteApplied(at(200));
  skip(operators);
  expect(operators.at(at(100))).toHaveLength(1);
  operators.noteConflict(null);
  expect(() => skip(operators)).toThrow("source 'a' has no error");
});

test("the advice to skip a shard's statement names its task, source and position", () => {
  const statement = { start: at(100), event: { sql: "TRUNCATE t1", end: at(200) } as QueryEvent };
  const error = withPlace(dmErrors.shardRowsMixed(["empty", "t1", "t"]), statement, { name: "my $& task", sourceId: "a" });
  expect(error).toMatchObject({ workaround: expect.stringContaining("`dmctl binlog skip 'my $& task' -s a -b mysql-bin.000001:100`") });
});

test("a statement that cannot be replicated waits for an operator, and one that lost its server does not", () => {
  const statement = { start: at(100), event: { sql: "TRUNCATE t", end: at(200) } as QueryEvent };
  const resumes = (error: unknown) => isResumable(asCodedError(withPlace(error, statement, { name: "t", sourceId: "a" })));
  expect(resumes(dmErrors.ddlJob(["TRUNCATE t"]))).toBe(false);
  expect(resumes(new MysqlConnectionError("closed", { host: "h", port: 1 }, "the server has gone"))).toBe(true);
});
