/** A table for bulk loads and scans. */
import { join } from "node:path";
import type { BenchContext } from "@skein/cli";
import { type SqlEndpoint, sql } from "@skein/servers";

/** The result replaces the table `orders` with the contents of files, each in one transaction. */
export async function prepareOrders(
  { world, folder, signal }: BenchContext,
  rowCount: number,
  rowsPerFile = rowCount,
): Promise<(endpoint: SqlEndpoint, schema: string) => Promise<void>> {
  const lines = Array.from({ length: rowCount }, (_, id) => `${id}\t${id % 100}\t${((id * 7919) % 100_000) / 100}\torder number ${id}\n`);
  const statements = [
    "DROP TABLE IF EXISTS orders",
    "CREATE TABLE orders (id INT PRIMARY KEY, shop INT NOT NULL, amount DECIMAL(10, 2) NOT NULL, note VARCHAR(40) NOT NULL)",
  ];
  for (let from = 0; from < rowCount; from += rowsPerFile) {
    await world.disk.writeFileAtomic(join(folder, `orders-${from}.tsv`), lines.slice(from, from + rowsPerFile).join(""));
    statements.push(`LOAD DATA LOCAL INFILE 'orders-${from}.tsv' INTO TABLE orders`);
  }
  return async ({ host, port, user, password }, schema) => {
    const args = [
      "--no-defaults",
      "--local-infile",
      `--host=${host}`,
      `--port=${port}`,
      `--user=${user}`,
      schema,
      "-e",
      statements.join(";"),
    ];
    const { code, stderr } = await world.processes.run("mariadb", args, { cwd: folder, env: { MYSQL_PWD: password }, signal });
    if (code !== 0) throw new Error(`LOAD DATA failed: ${stderr}`);
  };
}

export async function scanOrders(endpoint: SqlEndpoint, schema: string, rowCount: number): Promise<number> {
  const groups = await sql(endpoint, `SELECT shop, COUNT(*) AS n, SUM(amount) FROM ${schema}.orders WHERE amount >= 0 GROUP BY shop`);
  const counted = groups.reduce((sum, { n }) => sum + Number(n), 0);
  if (counted !== rowCount) throw new Error(`the scan counted ${counted} rows instead of ${rowCount}`);
  return rowCount;
}
