/**
 * Of all workers that think they own a source, only the one that took it over last can write.
 *
 *   fence row (source id, epoch)   every transaction holds it shared and compares the epoch before COMMIT;
 *                                  a DDL holds it shared on one connection and runs on another
 *   take-over                      ends the old owner's connections by id, then raises the epoch holding the row exclusively
 *   commit marks                   every transaction leaves one, and goes on only if those of the earlier ones are still there
 */
import type { World } from "@skein/base";
import { type Connection, MysqlConnectionError, type MysqlEndpoint, type ResultSet } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import type { Control } from "./control.ts";
import { type CommitMark, CommitMarks, type MarkCheck } from "./core/commit-marks.ts";
import { textLiteral, textOf } from "./core/meta-tables.ts";
import { type Claim, takeOverSource } from "./take-over.ts";
import { isMissingTable } from "./target-errors.ts";

export interface FenceOptions extends Pick<Claim, "sourceId" | "worker" | "role" | "ownSessions" | "mayRetry"> {
  readonly endpoint: MysqlEndpoint;
  readonly isTiDB: boolean;
  readonly metaTable: (suffix: string) => string;
  /** Called whenever the server has answered. */
  readonly onAnswer: () => void;
}

export class Fence {
  readonly #world: World;
  readonly #control: Control;
  readonly #options: FenceOptions;
  readonly #connections: string;
  readonly #id: string;
  readonly #epochQuery: string;
  readonly #lockQuery = (session: number) =>
    `SELECT epoch FROM ${this.#connections} WHERE id = ${this.#id} AND connection_id = ${session} FOR UPDATE`;
  #epoch = 0;
  #marks: CommitMarks;
  #pendingCheck: MarkCheck | null = null;

  constructor(world: World, control: Control, options: FenceOptions) {
    this.#world = world;
    this.#control = control;
    this.#options = options;
    this.#connections = options.metaTable("fence_connection");
    this.#id = textLiteral(options.sourceId);
    this.#marks = this.#newMarks();
    const where = `SELECT epoch, worker FROM ${options.metaTable("fence")} WHERE id = ${this.#id}`;
    // TiDB takes no shared row locks: there each transaction locks the row of its own connection, which a take-over deletes.
    this.#epochQuery = options.isTiDB ? where : `${where} LOCK IN SHARE MODE`;
  }

  get epoch(): number {
    return this.#epoch;
  }

  async takeOver(signal: AbortSignal): Promise<void> {
    const tables = { fence: this.#options.metaTable("fence"), connections: this.#connections };
    const claim = { ...this.#options, ...tables, epoch: this.#epoch, lockQuery: this.#lockQuery };
    this.#epoch = await takeOverSource(this.#world, this.#control, claim, signal);
    this.#marks = this.#newMarks();
    this.#pendingCheck = null;
  }

  /** Call before a connection writes for the first time, so that the next owner can end it. */
  async register({ id }: Connection, signal: AbortSignal): Promise<void> {
    const sql = `REPLACE INTO ${this.#connections} (id, connection_id, epoch) VALUES (${this.#id}, ${id}, ${this.#epoch})`;
    await this.#control.run((control) => control.execute(sql, signal), signal);
  }

  endSession(id: number, signal: AbortSignal): Promise<void> {
    return this.#control.endSessions([id], this.#lockQuery, signal);
  }

  nextMark(): CommitMark {
    return this.#marks.next();
  }

  /** Sends its statements before it first waits, so that the caller's can follow in the same round trip. */
  async begin(connection: Connection, signal: AbortSignal): Promise<void> {
    const [, registered, epoch] = await Promise.all([
      connection.execute("BEGIN", signal),
      this.#options.isTiDB ? connection.query(this.#lockQuery(connection.id), signal) : null,
      connection.query(this.#epochQuery, signal),
      this.checkMarks(connection, signal),
    ]);
    this.#checkEpoch(epoch);
    // The epoch may be that of a snapshot from before the take-over. The next connection sees the present one.
    if (registered?.rows.length === 0)
      throw new MysqlConnectionError("CLOSED", this.#options.endpoint, "a take-over has dismissed the connection");
  }

  /** A take-over that came before the runner was registered has not ended it. In TiDB it is found only by its lock, until the DDL commits. */
  async admitRunner(runner: Connection, holder: Connection, signal: AbortSignal): Promise<void> {
    if (this.#options.isTiDB) await this.begin(runner, signal);
    else this.#checkEpoch(await holder.query(this.#epochQuery, signal));
  }

  async checkMarks(connection: Connection, signal: AbortSignal): Promise<void> {
    await this.#readMarks(connection, this.#marks.check(), signal);
  }

  /** The same on a new connection, which may reach another server than those that write. `check` is from `earlierCheck`. */
  async checkAddress(fresh: Connection, check: MarkCheck, signal: AbortSignal): Promise<void> {
    if (!check.hasLaterEpoch(await this.#readMarks(fresh, check, signal))) return;
    // A successor would have raised the epoch on the run's own server too.
    const { rows } = await this.#control.run((control) => control.query(this.#epochQuery, signal), signal);
    if (Number(rows[0]?.[0]) === this.#epoch) throw dmErrors.commitsLost([]);
  }

  async #readMarks(connection: Connection, check: MarkCheck, signal: AbortSignal): Promise<ResultSet["rows"]> {
    const { rows } = await connection.query(check.sql, signal).catch((error: unknown) => {
      if (isMissingTable(error)) return { rows: [] };
      throw error;
    });
    this.#options.onAnswer();
    if (check.isLost(rows)) throw dmErrors.commitsLost([]);
    return rows;
  }

  /** The check of the commits up to the previous call; null at the first. */
  earlierCheck(): MarkCheck | null {
    const check = this.#pendingCheck;
    this.#pendingCheck = this.#marks.check();
    return check;
  }

  #newMarks(): CommitMarks {
    return new CommitMarks(this.#options.metaTable("commit_mark"), this.#options.sourceId, this.#epoch, this.#world.clock.nowMs());
  }

  #checkEpoch({ rows }: ResultSet): void {
    const current = Number(rows[0]?.[0] ?? 0);
    if (this.#epoch === 0 || current !== this.#epoch) {
      throw dmErrors.fenced([this.#options.sourceId, this.#epoch, String(current), textOf(rows[0]?.[1] ?? "")]);
    }
  }
}
