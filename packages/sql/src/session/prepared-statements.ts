import type { ResultColumn } from "../context/result.ts";
import { sessionErrors } from "./errors.ts";
import type { Statement } from "./request.ts";
import type { SqlService } from "./sql-service.ts";

export interface PreparedStatement {
  readonly statement: Statement;
  readonly database: string | null;
  readonly parameterCount: number;
  readonly columns: readonly ResultColumn[];
}

/** The protocol numbers its statements; PREPARE names them. */
type Handle = number | string;

const textBytesMax = 32 * 1024 * 1024;

/** The prepared statements of one session. */
export class PreparedStatements {
  readonly #service: SqlService;
  readonly #byHandle = new Map<Handle, PreparedStatement>();
  #textBytes = 0;

  constructor(service: SqlService) {
    this.#service = service;
  }

  add(handle: Handle, prepared: PreparedStatement): void {
    const { globals, statistics } = this.#service;
    const countMax = globals.number("max_prepared_stmt_count");
    const bytes = prepared.statement.parsed.text.length;
    if (statistics.preparedStatements >= countMax) throw sessionErrors.tooManyPrepared(countMax);
    if (this.#textBytes + bytes > textBytesMax) throw sessionErrors.limitReached("bytes of prepared statements", textBytesMax);
    this.#byHandle.set(handle, prepared);
    this.#textBytes += bytes;
    statistics.preparedStatements++;
  }

  find(handle: Handle): PreparedStatement | undefined {
    return this.#byHandle.get(handle);
  }

  get(handle: Handle, command: string): PreparedStatement {
    const prepared = this.find(handle);
    if (prepared === undefined) throw sessionErrors.unknownStatement(String(handle), command);
    return prepared;
  }

  remove(handle: Handle): void {
    this.#textBytes -= this.find(handle)?.statement.parsed.text.length ?? 0;
    if (this.#byHandle.delete(handle)) this.#service.statistics.preparedStatements--;
  }

  clear(): void {
    for (const handle of this.#byHandle.keys()) this.remove(handle);
  }
}
