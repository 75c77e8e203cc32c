import { expect, test } from "vitest";
import type { Expression, Literal } from "./ast.ts";
import { parseSql } from "./parse-sql.ts";
import { statementShape } from "./statement-shape.ts";

function treeOf(sql: string, literals: readonly Literal[] = []): string {
  const fill = (_key: string, node: Expression | undefined) => (node?.kind === "parameter" ? literals[node.index] : node);
  return JSON.stringify(parseSql(sql).next().value?.statement, fill);
}

// The literals in brackets are the ones to be replaced.
test.each([
  "SELECT a, 1 FROM t WHERE b = [-5] AND c IN ([1.5], ['it''s']) GROUP BY a, 2 HAVING a > 3 ORDER BY 1, 2 LIMIT 3, 4;",
  "SELECT (SELECT 1 WHERE a = 2), t.where + 1 FROM t JOIN u ON a = [1] WHERE b IN (SELECT c + 1 FROM v WHERE d = [2])",
  "SELECT 1 FROM t WHERE ROUND(a, 2) = [1] AND b LIKE 'x%' AND c = DATE '2024-01-01' AND d = 'a' 'b' AND e = N'a' AND f->'$.a'",
  "UPDATE t SET a = a -[1], b = (a)-[2], c = - 3, d = a DIV -4, e = 'a' COLLATE c WHERE id BETWEEN [1] AND [1e3]",
  "INSERT INTO t (a, b) VALUES ([1], NULL), ([-9223372036854775808], 0x41) ON DUPLICATE KEY UPDATE a = VALUES(a) + [1]",
  "DELETE FROM t WHERE (a, b) = ([1], [2]) /* 3 */",
])("%s", (marked) => {
  const sql = marked.replace(/[[\]]/g, "");
  const { shape = "", literals } = statementShape(sql) ?? {};
  expect(shape).toBe(marked.replace(/\[.*?\]/g, "?"));
  expect(treeOf(shape, literals)).toBe(treeOf(sql));
});

test.each(["SET a = 1", "SELECT ?", "SELECT 1; SELECT 2", "SELECT 'open", ""])("%j has no shape", (sql) => {
  expect(statementShape(sql)).toBeUndefined();
});
