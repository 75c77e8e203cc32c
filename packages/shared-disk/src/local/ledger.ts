/** A workload that shows whether a cluster keeps its promises: each transaction inserts a row and adds one to a total that all share. */
import { type Clock, causeText, TaskGroup } from "@skein/base";
import type { Connection } from "@skein/mysql";
import type { LocalNode } from "./local-node.ts";

export interface WriterFigures {
  commits: number;
  failures: number;
  lastFailure: string;
  slowestMs: number;
}

type Node = Pick<LocalNode, "seqno" | "connect">;

const reconnectMs = 250;

export class Ledger implements AsyncDisposable {
  /** By seqno. */
  readonly figures = new Map<number, WriterFigures>();
  /** The longest time between two commits, on whichever nodes. */
  longestSilenceMs = 0;
  readonly #clock: Clock;
  readonly #pauseMs: number;
  readonly #writers = new TaskGroup();
  /** The transactions that are running or have failed. All others up to `#lastId` were acknowledged. */
  readonly #inDoubt = new Set<number>();
  #lastId = 0;
  #lastCommitMs = Number.POSITIVE_INFINITY;

  static async create(clock: Clock, node: Node, { pauseMs = 20 } = {}): Promise<Ledger> {
    await using connection = await node.connect();
    await connection.execute("CREATE TABLE test.entries (id BIGINT PRIMARY KEY, node INT NOT NULL, KEY (node))");
    await connection.execute("CREATE TABLE test.total (id INT PRIMARY KEY, entries BIGINT NOT NULL)");
    await connection.execute("INSERT INTO test.total VALUES (1, 0)");
    return new Ledger(clock, pauseMs);
  }

  private constructor(clock: Clock, pauseMs: number) {
    this.#pauseMs = pauseMs;
    this.#clock = clock;
  }

  /** Writes through this node whenever it accepts connections. */
  addWriter(node: Node): void {
    if (this.figures.has(node.seqno)) return;
    const figures = { commits: 0, failures: 0, lastFailure: "", slowestMs: 0 };
    this.figures.set(node.seqno, figures);
    this.#writers.spawn(async (signal) => {
      for (; ; await this.#clock.sleep(reconnectMs, signal)) {
        await using connection = await node.connect().catch(() => null);
        if (connection === null) continue;
        await this.#write(connection, node.seqno, figures, signal).catch((error: unknown) => {
          signal.throwIfAborted();
          figures.failures++;
          figures.lastFailure = causeText(error);
        });
      }
    });
  }

  /** Reads through `node` while the writers continue. `lost` and `totalOffBy` must be 0. */
  async check(node: Node): Promise<{ readonly acknowledged: number; readonly lost: number; readonly totalOffBy: number }> {
    await using connection = await node.connect();
    const acknowledged = this.#lastId - this.#inDoubt.size;
    const { rows } = await connection.query(`SELECT
      (SELECT COUNT(*) FROM test.entries WHERE id <= ${this.#lastId} AND id NOT IN (${[0, ...this.#inDoubt].join(",")})),
      (SELECT entries FROM test.total) - (SELECT COUNT(*) FROM test.entries)`);
    return { acknowledged, lost: acknowledged - Number(rows[0]?.[0]), totalOffBy: Number(rows[0]?.[1] ?? Number.NaN) };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#writers[Symbol.asyncDispose]();
  }

  async #write(connection: Connection, seqno: number, figures: WriterFigures, signal: AbortSignal): Promise<never> {
    for (; ; await this.#clock.sleep(this.#pauseMs, signal)) {
      const id = ++this.#lastId;
      const startMs = this.#clock.monotonicMs();
      this.#inDoubt.add(id);
      const insert = `INSERT INTO test.entries VALUES (${id}, ${seqno})`;
      await connection.executeAll(["BEGIN", insert, "UPDATE test.total SET entries = entries + 1 WHERE id = 1"], signal);
      await connection.execute("COMMIT", signal);
      this.#inDoubt.delete(id);
      figures.commits++;
      const nowMs = this.#clock.monotonicMs();
      figures.slowestMs = Math.max(figures.slowestMs, nowMs - startMs);
      this.longestSilenceMs = Math.max(this.longestSilenceMs, nowMs - this.#lastCommitMs);
      this.#lastCommitMs = nowMs;
    }
  }
}
