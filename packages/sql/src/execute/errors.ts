import { defineSqlError } from "@skein/expression";

export const executeErrors = {
  spillFailed: defineSqlError(
    1021,
    "HY000",
    (folder: string, why: string) => `The query cannot use its temporary file in ${folder}: ${why}. Free space there, or narrow the query`,
  ),
  tooManyRows: defineSqlError(1242, "21000", () => "Subquery returns more than 1 row"),
  lockNotFree: defineSqlError(3572, "HY000", () => "Another transaction has locked a row, and NOWAIT is set"),
  recursionTooDeep: defineSqlError(
    3636,
    "HY000",
    (name: string, rounds: number) =>
      `Recursive table '${name}' still grows after ${rounds} rounds. Check for a cycle, or raise cte_max_recursion_depth`,
  ),
  entryWithoutRow: defineSqlError(
    8133,
    "HY000",
    (table: string, index: string) => `Index '${index}' has an entry for a row that does not exist. Run ADMIN CHECK TABLE ${table}`,
  ),
  outOfMemory: defineSqlError(
    8175,
    "HY000",
    (what: string, bytes: number) => `The query needs more than ${bytes} bytes for ${what}. Narrow it, or raise tidb_mem_quota_query`,
  ),
};
