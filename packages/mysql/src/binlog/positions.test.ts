import { expect, test } from "vitest";
import type { Connection } from "../client/connection.ts";
import { MysqlServerError } from "../client/errors.ts";
import { currentPosition } from "./positions.ts";

test.each([
  ["8.1.0", "SHOW MASTER STATUS"],
  ["8.4.0", "SHOW BINARY LOG STATUS"],
])("MySQL %s tells its position only to %s", async (serverVersion, known) => {
  const queryObjects = (sql: string) =>
    sql === known
      ? Promise.resolve([{ File: "binlog.000003", Position: "157", Executed_Gtid_Set: "" }])
      : Promise.reject(new MysqlServerError(1064, "42000", "You have an error in your SQL syntax"));
  const server: Partial<Connection> = { flavor: "mysql", serverVersion, queryObjects };
  expect(await currentPosition(server as Connection)).toMatchObject({ file: "binlog.000003", offset: 157 });
});
