/**
 * Generated tables `(id, parent, n)`, some joined by cascading foreign keys, and transactions that delete, renumber and reuse their few
 * ids. As in a server's log, the changes do not include what they cascade to.
 */
import type { Random } from "@skein/base";
import type { Row } from "@skein/mysql";
import type { Change } from "../../sync/testing/memory-source.ts";
import { type MemoryForeignKey, MemoryServer } from "../../sync/testing/memory-target.ts";

export const joinedColumns = ["id", "parent", "n"] as const;
export const idCount = 8;

export class JoinedHistory {
  /** In schema `s`. */
  readonly tables: readonly string[];
  readonly transactions: (readonly Change<string>[])[] = [];
  readonly #random: Random;
  readonly #keys: MemoryForeignKey[] = [];
  readonly #server: MemoryServer;
  /** After so many transactions, by table. */
  readonly #contents: ReadonlyMap<string, readonly Row[]>[] = [];

  constructor(random: Random, transactionCount: number) {
    this.#random = random;
    this.tables = Array.from({ length: random.between(2, 4) }, (_, index) => `t${index}`);
    const rule = () => random.pick(["CASCADE", "CASCADE", "SET NULL"] as const);
    for (const [index, table] of this.tables.entries()) {
      if (index === 0 || random.chance(0.5)) continue;
      this.#keys.push({ child: `s.${table}`, column: "parent", parent: `s.t${random.below(index)}`, onDelete: rule(), onUpdate: rule() });
    }
    this.#server = this.emptyServer();
    this.#remember();
    while (this.transactions.length < transactionCount) {
      const changes = Array.from({ length: random.between(1, 4) }, () => this.#change(random.pick(this.tables)) ?? []).flat();
      if (changes.length === 0) continue;
      this.transactions.push(changes);
      this.#remember();
    }
  }

  /** With the tables and their keys. */
  emptyServer(): MemoryServer {
    const server = new MemoryServer();
    for (const table of this.tables) server.create(`s.${table}`, [["id"]]);
    server.foreignKeys.push(...this.#keys);
    return server;
  }

  createText(table: string): string {
    const key = this.#keyOf(table);
    const constraint = key && `, FOREIGN KEY (parent) REFERENCES ${key.parent} (id) ON DELETE ${key.onDelete} ON UPDATE ${key.onUpdate}`;
    return `CREATE TABLE ${table} (id INT NOT NULL, parent INT, n INT, PRIMARY KEY (id)${constraint ?? ""}) ENGINE=InnoDB`;
  }

  rowsAfter(transactionCount: number, table: string): readonly Row[] {
    return this.#contents[transactionCount]?.get(table) ?? [];
  }

  #keyOf(table: string): MemoryForeignKey | undefined {
    return this.#keys.find(({ child }) => child === `s.${table}`);
  }

  #rows(name: string): Row[] {
    const rows = this.#server.tables.get(name)?.rows ?? [];
    return rows.map((row) => joinedColumns.map((column) => (row[column] === "NULL" ? null : Number(row[column]))));
  }

  #remember(): void {
    this.#contents.push(new Map(this.tables.map((table) => [table, this.#rows(`s.${table}`)])));
  }

  #change(table: string): Change<string> | null {
    const random = this.#random;
    const rows = this.#rows(`s.${table}`);
    const key = this.#keyOf(table);
    const parents = key === undefined ? [] : this.#rows(key.parent);
    const parent = parents.length === 0 ? null : (random.pick(parents)[0] as number);
    const run = (sql: string, action: Change["action"], ...images: Row[]) => {
      this.#server.run(["SET foreign_key_checks = 1", sql]);
      return { table, action, rows: images };
    };
    const id = random.below(idCount);
    const n = random.below(1000);
    const before = rows.find(([other]) => other === id);
    if (before === undefined)
      return run(`INSERT INTO s.${table} (id,parent,n) VALUES (${id},${parent ?? "NULL"},${n})`, "insert", [id, parent, n]);
    if (random.chance(0.3)) return run(`DELETE FROM s.${table} WHERE id = ${id}`, "delete", before);
    const to = random.chance(0.5) ? random.below(idCount) : id;
    if (n === before[2] || (to !== id && rows.some(([other]) => other === to))) return null;
    return run(`UPDATE s.${table} SET id=${to},parent=${parent ?? "NULL"},n=${n} WHERE id = ${id} LIMIT 1`, "update", before, [
      to,
      parent,
      n,
    ]);
  }
}
