/** The sessions of a server as SHOW PROCESSLIST and KILL see them. */
import type { SqlError } from "@skein/expression";
import type { Ast, ByteString } from "@skein/mysql";
import type { Client } from "../context/context.ts";

/** The connection under a session. */
export interface Peer {
  readonly id: number;
  readonly address: string;
  readonly port: number;
  /** Null without TLS. */
  readonly cipher: { readonly name: string; readonly version: string } | null;
  readonly readFile: Client["readFile"];
  readonly disconnect: () => void;
}

export interface Login {
  readonly account: Ast.Account;
  readonly database: string | null;
  readonly collation: string;
  readonly countsFoundRows: boolean;
  readonly isInteractive: boolean;
}

export interface Activity {
  readonly peer: Peer;
  readonly login: Login;
  readonly database: string | null;
  readonly isInTransaction: boolean;
  readonly hasLockedTables: boolean;
  /** The running statement, unless it may hold a password; null when idle. */
  readonly runningText: ByteString | null;
  /** When the last statement started or ended, on the monotonic clock. */
  readonly sinceMs: number;
  /** Stops the running statement, if there is one. */
  interrupt(reason: SqlError): void;
}

const idsPerServer = 1_000_000;
/** Keeps ids below 2^31, because some drivers read them as signed. */
const serversMax = 2000;

export class Activities extends Map<number, Activity> {
  readonly #firstId: number;
  #issued = 0;

  constructor(serverId: number) {
    super();
    this.#firstId = (serverId % serversMax) * idsPerServer + 1;
  }

  /** Each server has its own range of ids. */
  isInRange(id: number): boolean {
    return id >= this.#firstId && id < this.#firstId + idsPerServer;
  }

  nextId(): number {
    for (;;) {
      const id = this.#firstId + (this.#issued++ % idsPerServer);
      if (!this.has(id)) return id;
    }
  }
}
