/** A session with one server of a service, which moves to another when that one is lost. */
import type { World } from "@skein/base";
import { type Connection, MysqlConnectionError, MysqlServerError, openConnection, quoteIdentifier } from "@skein/mysql";
import { type Address, formatAddress } from "../config/address.ts";
import { disqlErrors } from "./errors.ts";
import type { Login } from "./login.ts";

export interface ConnectedServer {
  readonly connection: Connection;
  readonly address: Address;
  readonly mode: string;
  readonly status: string;
}

/** Leaves nothing in a transaction that its next statement could depend on. */
const isPlainRead = (statement: string) =>
  /^(select|show|desc|describe|explain|use|set)\b/i.test(statement) && !/\b(for\s+(update|share)|lock\s+in)\b/i.test(statement);

export class ServiceSession {
  /** Rows were changed, and neither committed nor rolled back. */
  hasChanges = false;
  readonly #world: World;
  readonly #login: Login;
  readonly #signal: AbortSignal;
  /** The first choice first. */
  readonly #addresses: readonly Address[];
  #server: ConnectedServer | null = null;
  #checkedAtMs = 0;
  #database: string | null = "test";
  #autocommit = "0";
  /** The open transaction has done more than plain reads. */
  #hasBegun = false;
  /** The session may hold variables or locks, so it does not move of its own accord. */
  #isPinned = false;
  /** The rest of a transaction must not be committed without its beginning. */
  #isTransactionLost = false;

  constructor(world: World, login: Login, signal: AbortSignal) {
    this.#world = world;
    this.#login = login;
    this.#signal = signal;
    const { addresses, preferred } = login.service;
    const first = preferred ?? world.random.u32() % addresses.length;
    this.#addresses = [...addresses.slice(first), ...addresses.slice(0, first)];
  }

  async connect(): Promise<ConnectedServer> {
    const { rounds, roundPauseMs } = this.#login.service;
    const reasons = new Set<string>();
    for (let round = 0; round < rounds; round++) {
      if (round > 0) await this.#world.clock.sleep(roundPauseMs, this.#signal);
      for (const address of this.#addresses) {
        const outcome = await this.#moveTo(address);
        if (typeof outcome !== "string") return outcome;
        reasons.add(outcome);
      }
    }
    throw disqlErrors.cannotConnect([...reasons].join("; "));
  }

  /** A statement whose connection is lost is never repeated: it may have taken effect. `send` returns whether it changed rows. */
  async run(statement: string, send: (connection: Connection) => Promise<boolean>): Promise<void> {
    await this.#returnIfDue();
    if (this.#server === null) throw disqlErrors.notConnected();
    const { connection } = this.#server;
    const ending = /^(commit|rollback)\b(?!\s+(work\s+)?to\b)/i.exec(statement)?.[1]?.toUpperCase();
    if (this.#isTransactionLost) {
      this.#isTransactionLost = ending === undefined;
      this.hasChanges &&= this.#isTransactionLost;
      if (ending !== "ROLLBACK") throw ending === "COMMIT" ? disqlErrors.notCommitted() : disqlErrors.transactionLost();
    }
    const isBegin = /^(begin|start\s+transaction)\b/i.test(statement);
    const begins = isBegin || (this.#autocommit === "0" && !isPlainRead(statement));
    try {
      const hasChanged = await send(connection).catch(async (error: unknown) => {
        // An error does not say whether the transaction has ended, as it does with a deadlock or a failed DDL statement.
        if (error instanceof MysqlServerError) await connection.ping(this.#signal).then(() => this.#noteTransaction(connection, begins));
        throw error;
      });
      this.hasChanges = hasChanged || (this.hasChanges && !isBegin && ending === undefined);
      this.#noteTransaction(connection, begins);
      await this.#noteEffects(statement, connection);
    } catch (error) {
      if (!(error instanceof MysqlConnectionError)) throw error;
      this.hasChanges &&= ending === undefined;
      if (!this.#login.service.reconnects) throw disqlErrors.connectionLost(error.message);
      this.#isTransactionLost = (this.#hasBegun || begins) && ending === undefined;
      this.#hasBegun = false;
      await this.connect();
      throw disqlErrors.switched();
    }
  }

  async close(): Promise<void> {
    await this.#server?.connection.close();
  }

  #noteTransaction({ isInTransaction }: Connection, begins: boolean): void {
    this.#hasBegun = isInTransaction && (this.#hasBegun || begins);
    this.hasChanges &&= isInTransaction;
  }

  async #noteEffects(statement: string, connection: Connection): Promise<void> {
    this.#isPinned ||= /^(set|prepare|lock)\b|@|\bget_lock\b/i.test(statement);
    if (!/^(use|set|drop)\b/i.test(statement)) return;
    const { rows } = await connection.query("SELECT DATABASE(), @@autocommit", this.#signal);
    this.#database = rows[0]?.[0] ?? null;
    this.#autocommit = rows[0]?.[1] ?? "0";
  }

  async #returnIfDue(): Promise<void> {
    const [first] = this.#addresses;
    const { returnCheckMs } = this.#login.service;
    if (returnCheckMs === null || first === undefined || this.#server?.address === first) return;
    if (this.#isPinned || this.#server?.connection.isInTransaction) return;
    if (this.#world.clock.monotonicMs() - this.#checkedAtMs >= returnCheckMs) await this.#moveTo(first);
  }

  /** Returns the reason if this server cannot be used. Throws if no other would accept the login either. */
  async #moveTo(address: Address): Promise<ConnectedServer | string> {
    const { user, password, service } = this.#login;
    this.#checkedAtMs = this.#world.clock.monotonicMs();
    try {
      await using opening = new AsyncDisposableStack();
      const options = { mode: "text", signal: this.#signal, session: { autocommit: "1" } } as const;
      const connection = opening.use(await openConnection(this.#world, { ...address, user, password }, options));
      const { rows } = await connection.query("SELECT MODE$, STATUS$, DSC_ROLE FROM V$INSTANCE", this.#signal);
      const [mode = "", status = "", role] = rows.flat().map(String);
      if (service.needsControlNode && role !== "Control Node") return `${formatAddress(address)}: ${role}`;
      if (this.#addresses.length > 1 && status === "MOUNT") return `${formatAddress(address)}: ${status}`;
      await this.#chooseDatabase(connection);
      // Autocommit is set last, so that the session does not start inside a transaction.
      const zone = service.timeZone === null ? "" : `, time_zone = '${service.timeZone}'`;
      await connection.execute(`SET autocommit = ${this.#autocommit}${zone}`, this.#signal);
      await this.close();
      opening.move();
      this.#isPinned = false;
      this.#server = { connection, address, mode, status };
      return this.#server;
    } catch (error) {
      if (error instanceof MysqlConnectionError) return error.message;
      throw error;
    }
  }

  /** A database that is gone or forbidden leaves the session without one. */
  async #chooseDatabase(connection: Connection): Promise<void> {
    if (this.#database === null) return;
    await connection.execute(`USE ${quoteIdentifier(this.#database)}`, this.#signal).catch((error: unknown) => {
      if (!(error instanceof MysqlServerError)) throw error;
    });
  }
}
