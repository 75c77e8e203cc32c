import type { QueryEvent } from "@skein/mysql";
import { expect, test } from "vitest";
import { type SessionOptions, writtenSession } from "./ddl-session.ts";

test("CHARACTER SET utf8mb4 means the same collation to MySQL's target as it meant to the session", () => {
  const event = { sqlMode: null, clientCollation: null, connectionCollation: null, serverCollation: null, microseconds: 0 };
  const options = {
    flavor: "mysql",
    targetVersion: 90_700,
    timezone: "+00:00",
    defaults: {},
    collationNames: new Map([[45, "utf8mb4_general_ci"]]),
  };
  const session = (defaultCollations: QueryEvent["defaultCollations"]) =>
    writtenSession({ ...event, defaultCollations } as unknown as QueryEvent, options as unknown as SessionOptions);
  const assignment = "default_collation_for_utf8mb4 = utf8mb4_general_ci";
  expect(session([{ charset: "utf8mb4", collation: 45 }])).toContain(assignment);
  expect(session([])).not.toContain(assignment);
});
