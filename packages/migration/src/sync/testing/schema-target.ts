/** The target in memory with DDL, which commits by itself: a worker can die between it and the checkpoint. */
import { MysqlServerError, type ResultSet } from "@skein/mysql";
import type { DdlOptions } from "../../target/target.ts";
import { codedTargetError } from "../../target/target-errors.ts";
import { type GateAnswer, MemoryTarget } from "./memory-target.ts";
import { answer } from "./schema-answers.ts";
import type { SchemaServer } from "./schema-server.ts";

const stepTable = "dm_meta.task_ddl_step";
const omissionTable = "dm_meta.task_omission";

/** Settles when the write's turn comes, and never for a worker that has died. */
export type Gate = (write: "transaction" | "ddl") => Promise<GateAnswer>;

export class SchemaTarget extends MemoryTarget {
  readonly #server: SchemaServer;
  readonly #gate: Gate;

  constructor(server: SchemaServer, gate: Gate) {
    super({ server: server.data, gate: () => gate("transaction"), broken: "none" });
    this.#server = server;
    this.#gate = gate;
    if (!server.data.tables.has(stepTable)) server.data.create(stepTable, [["id"]]);
    if (!server.data.tables.has(omissionTable)) server.data.create(omissionTable, [["id", "source_table", "cause"]]);
  }

  override async query(sql: string): Promise<ResultSet> {
    if (/syncer_checkpoint|task_omission/.test(sql)) return await super.query(sql);
    if (!sql.includes("ddl_step")) return answer(this.#server, sql);
    const text = (literal = "") => literal.replace(/^_utf8mb4'(.*)'$/s, "$1").replace(/\\(.)|'(')/gs, "$1$2");
    return { columns: [], rows: this.#server.rowsOf(stepTable).map(({ place, step, before }) => [place, step, before].map(text)) };
  }

  /** As the real target does, it sends a statement again whose answer was lost, unless the caller can tell that it has run. */
  override async ddl(sql = "", { hasRun, expects = [], signal = new AbortController().signal }: DdlOptions = {}): Promise<boolean> {
    for (;;) {
      const { isUnknown } = await this.#gate("ddl");
      try {
        this.#server.ddl(sql);
      } catch (error) {
        if (error instanceof MysqlServerError && expects.includes(error.errno)) return false;
        throw codedTargetError(error, sql);
      }
      if (!isUnknown || (await hasRun?.(signal)) === true) return true;
    }
  }
}
