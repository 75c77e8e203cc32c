/** A table without transactions keeps the rows of an interrupted write. Without a key, the next try adds them again. */
import { quoteTable, type ServerFlavor, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { Route } from "../../filter/core/router.ts";
import { storeWarning } from "../../target/row-warning-store.ts";
import type { CopyRun } from "../copy-run.ts";
import { chunkKey } from "../core/chunk-plan.ts";
import { hasRowsWithoutTransactions } from "../core/row-rules.ts";
import { insertedRows, SqlSplitter, withoutLeadingComments } from "../dump/core/split-sql.ts";
import { statementBytesMax } from "../dump/dump-contents.ts";
import type { DumpFolder } from "../dump/dump-folder.ts";
import { countTargetRows } from "../tables/structures.ts";

/** `there` is the target's table. */
export const mayDoubleRows = (there: TableDefinition, flavor: ServerFlavor): boolean =>
  hasRowsWithoutTransactions(there) && chunkKey(there, flavor) === null;

/** `accountsFor`: whether the task had that many rows to write. */
export async function warnOfDoubledRows(
  run: Pick<CopyRun, "world" | "config" | "target">,
  route: Route,
  accountsFor: (count: number) => Promise<boolean>,
  signal: AbortSignal,
): Promise<void> {
  if (await accountsFor(await countTargetRows(run.target, route, signal))) return;
  const name = quoteTable(route.schema, route.table);
  await storeWarning(run, `${name} doubled`, dmErrors.surplusRows([name]), signal);
}

export async function countDumpedRows(
  folder: DumpFolder,
  files: readonly { readonly name: string }[],
  signal: AbortSignal,
): Promise<number> {
  let count = 0;
  const add = (found: readonly { readonly statement: Buffer }[]) => {
    signal.throwIfAborted();
    for (const { statement } of found)
      count = insertedRows(withoutLeadingComments(statement.toString("latin1"))).reduce((sum) => sum + 1, count);
  };
  for (const { name } of files) {
    const splitter = new SqlSplitter({ statementBytesMax });
    for await (const block of folder.read(name, 0)) add(splitter.feed(block));
    add(splitter.end());
  }
  return count;
}
