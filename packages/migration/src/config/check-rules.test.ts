import { expect, test } from "vitest";
import { checkEventFilter } from "./check-rules.ts";

test.each([
  ["drop tabel", 'did you mean "drop table"?'],
  ["everything", "use one of: insert, update, delete"],
])("the unknown event %j is answered with what would be right", (event, hint) => {
  const rule = { schemaPattern: "d", tablePattern: "", events: [event], sqlPatterns: [], action: "Ignore" } as const;
  expect(() => checkEventFilter(rule, "filters.f")).toThrow(hint);
});
