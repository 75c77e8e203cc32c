/** Transfers, audits, counters, predicate reads and schema changes at once, on all SQL servers of a cluster. */
import { seededRandom, TaskGroup, unlessAborted, type World } from "@skein/base";
import type { SqlSession } from "@skein/servers";
import type { SqlCluster } from "../../support/sql-cluster.ts";
import { findAnomalies, type History, initialBalance, type Transfer } from "./history.ts";
import { committedSteps, findPhantoms, numbers, type Step as PredicateStep, predicateTables, runPredicates } from "./predicates.ts";

type Step = (session: SqlSession) => Promise<void>;

const accounts = [0, 1, 2, 3, 4, 5, 6, 7];
/** Each has its own table, and so its own region. */
const counters = [0, 1];
/** Lock wait, deadlock, changed schema, lost transaction, unavailable cluster, conflict: the statement had no effect. */
const refusals = new Set([1205, 1213, 1412, 8022, 8027, 8028, 9001, 9005, 9007]);
const outcomeUnknown = 1180;
const retryMs = 50;
const stalledMs = 400_000;

const isRefusal = (error: unknown) => refusals.has((error as { errno: number }).errno);
const isUnanswered = (error: unknown) =>
  (error as { fatal?: boolean }).fatal === true || (error as { errno: number }).errno === outcomeUnknown;

export class Workload implements AsyncDisposable {
  readonly #world: World;
  readonly #database: SqlCluster;
  readonly #random = seededRandom(1);
  readonly #clients = new TaskGroup();
  readonly #history: History = { transfers: [], audits: [], counterReads: [], pointReads: [] };
  readonly #predicateSteps: PredicateStep[][] = [];
  readonly #increments = counters.map((id) => ({ id, sent: 0, acknowledged: 0 }));
  /** By client. */
  readonly #successes = new Map<string, number>();
  readonly #lastErrors = new Map<string, string>();
  #schemaChanges = 0;
  #isStopping = false;

  constructor(world: World, database: SqlCluster) {
    this.#world = world;
    this.#database = database;
  }

  /** The first counter is kept in `counterRows` rows, which every increment updates together. */
  async start(counterRows = 2): Promise<void> {
    await using session = await this.#database.connect();
    await session.query("CREATE TABLE accounts (id INT PRIMARY KEY, balance INT NOT NULL, KEY by_balance (balance))");
    await session.query(`INSERT INTO accounts VALUES ${accounts.map((id) => `(${id}, ${initialBalance})`).join()}`);
    await session.query("CREATE TABLE ledger (transfer INT, account INT, amount INT, UNIQUE KEY (transfer, account))");
    await session.query(predicateTables);
    for (const id of counters) {
      const rows = Array.from({ length: id === 0 ? counterRows : 1 }, (_, row) => `(${row + 1}, 0)`);
      await session.query(`CREATE TABLE counter${id} (id INT PRIMARY KEY, n INT); INSERT INTO counter${id} VALUES ${rows.join()}`);
    }
    for (const server of this.#database.cluster.sqlServers.keys()) {
      this.#spawn("transfers", server, (each) => this.#transfer(each));
      this.#spawn("increments", server, (each) => this.#increment(each));
      this.#spawn("predicates", server, (each) => runPredicates(each, this.#random, this.#predicateSteps));
      this.#spawn("reads", server, (each) => this.#observe(each));
    }
    this.#spawn("schema changes", 0, (each) => this.#changeSchema(each));
  }

  /** Waits until each client whose name matches, such as "reads on sql-2", has succeeded `count` more times. */
  async progress(count: number, names = /./): Promise<void> {
    const { clock } = this.#world;
    const deadlineMs = clock.monotonicMs() + stalledMs;
    for (const [name, before] of [...this.#successes].filter(([each]) => names.test(each))) {
      while ((this.#successes.get(name) as number) < before + count) {
        if (clock.monotonicMs() > deadlineMs)
          throw new Error(`${name} stalled: ${this.#lastErrors.get(name)}\n${await this.#database.cluster.logs()}`);
        await clock.sleep(retryMs, this.#clients.signal);
      }
    }
  }

  /** Stops the clients, checks the indexes, and returns the anomalies of the whole history. */
  async finish(): Promise<string[]> {
    this.#isStopping = true;
    await this.#clients.join();
    await using session = await this.#database.connect();
    await this.#observe(session);
    await session.query("ADMIN CHECK TABLE accounts, ledger, items");
    const ledger = new Set(await numbers(session, "SELECT transfer FROM ledger"));
    return [...findAnomalies(this.#history, ledger), ...findPhantoms(await committedSteps(session, this.#predicateSteps))];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#clients[Symbol.asyncDispose]();
  }

  /** A client that reconnects after every error that a real application must expect. Any other error fails the test. */
  #spawn(work: string, server: number, step: Step): void {
    const name = `${work} on sql-${server + 1}`;
    this.#successes.set(name, 0);
    this.#clients.spawn(async (signal) => {
      while (!this.#isStopping) {
        try {
          await using session = await this.#database.connect(server);
          while (!this.#isStopping) {
            await unlessAborted(step(session), signal);
            this.#successes.set(name, (this.#successes.get(name) as number) + 1);
          }
        } catch (error) {
          if (!isRefusal(error) && !isUnanswered(error)) throw error;
          this.#lastErrors.set(name, String(error));
          await this.#world.clock.sleep(retryMs, signal);
        }
      }
    });
  }

  /** The client computes the new balances, so a lost update would show. */
  async #transfer(session: SqlSession): Promise<void> {
    const transfer: Transfer = { id: this.#history.transfers.length, outcome: "failed" };
    this.#history.transfers.push(transfer);
    const from = this.#random.pick(accounts);
    const to = this.#random.pick(accounts.filter((id) => id !== from));
    const amount = this.#random.between(1, 50);
    const isOptimistic = this.#random.chance(0.3);
    await session.query(isOptimistic ? "BEGIN OPTIMISTIC" : "BEGIN");
    for (const id of [from, to]) {
      const change = id === from ? -amount : amount;
      const where = this.#random.pick([`id = ${id}`, `id + 0 = ${id}`]);
      const [balance = NaN] = await numbers(session, `SELECT balance FROM accounts WHERE ${where} ${isOptimistic ? "" : "FOR UPDATE"}`);
      await session.query(`UPDATE accounts SET balance = ${balance + change} WHERE ${where}`);
      await session.query(`INSERT INTO ledger (transfer, account, amount) VALUES (${transfer.id}, ${id}, ${change})`);
    }
    transfer.outcome = "unknown";
    await session.query("COMMIT").catch((error: unknown) => {
      if (isRefusal(error)) transfer.outcome = "failed";
      throw error;
    });
    transfer.outcome = "committed";
  }

  async #increment(session: SqlSession): Promise<void> {
    const counter = this.#random.pick(this.#increments);
    counter.sent++;
    await session.query(`UPDATE counter${counter.id} SET n = n + 1 ${counter.id === 0 ? "" : "WHERE id = 1"}`).catch((error: unknown) => {
      if (isRefusal(error)) counter.sent--;
      throw error;
    });
    counter.acknowledged++;
  }

  async #observe(session: SqlSession): Promise<void> {
    for (const counter of this.#increments) {
      const { acknowledged } = counter;
      const found = await numbers(session, `SELECT n FROM counter${counter.id} WHERE id = ${counter.id === 0 ? 2 : 1}`);
      this.#history.pointReads.push({ values: found, atLeast: [acknowledged], atMost: [counter.sent] });
    }
    const atLeast = this.#increments.map(({ acknowledged }) => acknowledged);
    await session.query("BEGIN");
    const values: number[] = [];
    for (const id of counters) values.push(...(await numbers(session, `SELECT DISTINCT n FROM counter${id}`)));
    this.#history.counterReads.push({ values, atLeast, atMost: this.#increments.map(({ sent }) => sent) });
    const balances = await numbers(session, "SELECT balance FROM accounts FORCE INDEX (PRIMARY) ORDER BY id");
    const balancesByIndex = await numbers(
      session,
      "SELECT balance FROM accounts FORCE INDEX (by_balance) WHERE balance < 1000000 ORDER BY id",
    );
    const sums = await session.query("SELECT account, SUM(amount) AS amount FROM ledger GROUP BY account");
    const booked = accounts.map((id) => Number(sums.find(({ account }) => Number(account) === id)?.amount ?? 0));
    this.#history.audits.push({ balances, balancesByIndex, booked });
    await session.query("COMMIT");
  }

  /** Names are not reused, because a change may complete although its client got no answer. */
  async #changeSchema(session: SqlSession): Promise<void> {
    const name = `extra${this.#schemaChanges++}`;
    await session.query(`ALTER TABLE accounts ADD INDEX ${name} (balance, id)`);
    await session.query(`ALTER TABLE ledger ADD COLUMN ${name} INT DEFAULT 7`);
    await session.query("ADMIN CHECK TABLE accounts");
    await session.query(`ALTER TABLE accounts DROP INDEX ${name}`);
    await session.query(`ALTER TABLE ledger DROP COLUMN ${name}`);
  }
}
