/**
 * A simulated source that plays a history while it is read. As with semi-synchronous replication, a transaction is in the log first, and
 * becomes visible when a replica has acknowledged it.
 */
import type { World } from "@skein/base";
import { MysqlServerError, type Position } from "@skein/mysql";
import { type Reply, type SessionRules, type SimulatedSession, serveSimulated } from "@skein/mysql/testing";
import type { MemoryLog } from "../../sync/testing/memory-source.ts";
import type { JoinedHistory } from "./joined-history.ts";

export interface SimulatedSourceOptions {
  readonly flavor: "mysql" | "mariadb";
  readonly history: JoinedHistory;
  readonly log: MemoryLog;
  /** Transactions that are committed at the start. */
  readonly committed: number;
  readonly acknowledgeMsMax: number;
  readonly hasProcessPrivilege: boolean;
}

const pauseMsMax = 30;

export class SimulatedSource {
  /** How often the end of the log was shown while it had a transaction that nobody could see. */
  endsAhead = 0;
  readonly #world: World;
  readonly #options: SimulatedSourceOptions;
  #logged: number;
  #visible: number;
  /** Sessions that hold the global read lock, or wait for it. */
  readonly #lockers = new Set<SimulatedSession>();
  #committing: Promise<void> = Promise.resolve();

  constructor(world: World, options: SimulatedSourceOptions) {
    this.#world = world;
    this.#options = options;
    this.#logged = options.committed;
    this.#visible = options.committed;
  }

  listen(): Promise<void> {
    return serveSimulated(this.#world, { host: "source", flavor: this.#options.flavor }, (session) => this.#rulesFor(session));
  }

  /** Commits the rest of the history, in groups. */
  async play(): Promise<void> {
    const { clock, random } = this.#world;
    const { history, acknowledgeMsMax } = this.#options;
    while (this.#logged < history.transactions.length) {
      await clock.sleep(random.between(1, pauseMsMax));
      if (this.#lockers.size > 0) continue;
      this.#logged = Math.min(history.transactions.length, this.#logged + random.between(1, 2));
      this.#committing = clock.sleep(random.between(0, acknowledgeMsMax)).then(() => {
        this.#visible = this.#logged;
      });
      await this.#committing;
    }
  }

  #rulesFor(session: SimulatedSession): SessionRules {
    const { history, log } = this.#options;
    let snapshot: number | null = null;
    const see = (count: number | null) => {
      snapshot = count;
      return 0;
    };
    const lock = async () => {
      this.#lockers.add(session);
      await this.#committing;
      return 0;
    };
    const unlock = () => Number(this.#lockers.delete(session));
    const select = (_sql: string, table = "", from = "", to = "") => {
      const rows = history.rowsAfter(snapshot ?? this.#visible, table) as readonly (readonly [number, number | null, number])[];
      return { rows: rows.filter(([id]) => id >= Number(from) && id < Number(to)) };
    };
    const snapshotStatus = () => {
      const { file, offset } = this.#endAfter(snapshot ?? this.#logged);
      return { rows: Object.entries({ Binlog_snapshot_file: file, Binlog_snapshot_position: offset }) };
    };
    const gtidsAt = (end: Position | undefined) => ({ rows: [[end?.gtidSet?.toString() ?? null]] });
    return {
      statements: [
        [/^SELECT \* FROM s\.(\w+) WHERE id >= (\d+) AND id < (\d+)$/, select],
        [/^START TRANSACTION .*CONSISTENT SNAPSHOT/, () => see(this.#visible)],
        [/^ROLLBACK$/, () => see(null)],
        [/^(?:FLUSH TABLES WITH READ LOCK|LOCK TABLES )/, lock],
        [/^UNLOCK TABLES$/, unlock],
        [/^SHOW (?:BINARY LOG|MASTER) STATUS$/, () => this.#logStatus()],
        [/^SHOW ENGINE INNODB STATUS$/, () => this.#engineStatus()],
        [/^SHOW STATUS LIKE 'binlog_snapshot_%'$/, snapshotStatus],
        [/^SELECT @@GLOBAL.gtid_binlog_pos$/, () => gtidsAt(this.#endAfter(this.#logged))],
        [/^SELECT BINLOG_GTID_POS\(.*, (\d+)\)$/, (_sql, at) => gtidsAt(log.ends.find(({ offset }) => offset === Number(at)))],
        [/^SHOW CREATE TABLE `s`.`(\w+)`$/, (_sql, table = "") => ({ rows: [[table, history.createText(table)]] })],
        [/^XA RECOVER$/, () => ({ rows: [] })],
        [/'binlog_row_image'$/, () => ({ rows: [["FULL"]] })],
      ],
      onEnd: unlock,
    };
  }

  #endAfter(count: number): Position {
    return this.#options.log.ends[count] as Position;
  }

  #logStatus(): Reply {
    if (this.#logged > this.#visible) this.endsAhead++;
    const { file, offset } = this.#endAfter(this.#logged);
    return { columns: ["File", "Position"], rows: [[file, offset]] };
  }

  #engineStatus(): Reply {
    if (!this.#options.hasProcessPrivilege) throw new MysqlServerError(1227, "42000", "Access denied; you need the PROCESS privilege");
    const prepared = Array.from({ length: this.#logged - this.#visible }, (_, index) => this.#visible + index);
    return { rows: [["InnoDB", "", prepared.map((id) => `---TRANSACTION ${id}, ACTIVE (PREPARED) 0 sec\n`).join("")]] };
  }
}
