/** Sysbench against a server. Its options go through a file that only its owner can read: arguments are visible to every user. */
import { join } from "node:path";
import type { BenchContext } from "@skein/cli";
import type { SqlEndpoint } from "@skein/servers";

export const sysbenchTables = 4;

export interface SysbenchResult {
  /** 0 for `prepare`. */
  readonly transactionsPerSecond: number;
  readonly transactions: number;
}

/** @param args the script and its command: `["oltp_write_only", "--threads=8", "run"]` */
export async function sysbench(
  { world, folder, signal }: BenchContext,
  server: SqlEndpoint,
  schema: string,
  rowsPerTable: number,
  args: readonly string[],
): Promise<SysbenchResult> {
  const optionFile = join(folder, `sysbench-${server.host}-${server.port}.cnf`);
  const options = [
    `mysql-host=${server.host}`,
    `mysql-port=${server.port}`,
    `mysql-user=${server.user}`,
    `mysql-password=${server.password}`,
    `mysql-db=${schema}`,
    "db-ps-mode=disable",
    "rand-seed=7",
  ];
  await world.disk.writeFileAtomic(optionFile, `${options.join("\n")}\n`, { mode: 0o600 });
  // sysbench ignores a script's own options in the file.
  const all = [`--config-file=${optionFile}`, `--tables=${sysbenchTables}`, `--table-size=${rowsPerTable}`, ...args];
  const { code, stdout, stderr } = await world.processes.run("sysbench", all, { signal });
  if (code !== 0) throw new Error(`sysbench ${args.join(" ")} exited with code ${code}: ${stdout.slice(-500)} ${stderr.slice(-500)}`);
  const [, transactions = 0, perSecond = 0] = /transactions:\s+(\d+)\s+\(([\d.]+) per sec/.exec(stdout) ?? [];
  return { transactions: Number(transactions), transactionsPerSecond: Number(perSecond) };
}
