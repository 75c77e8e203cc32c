import type { Settings } from "../../context/settings.ts";
import { definitions, type VariableName } from "./definitions.ts";
import type { GlobalVariables } from "./global-variables.ts";

/** The system variables as one session sees them. */
export class SessionVariables {
  readonly #globals: GlobalVariables;
  readonly #values: Map<string, string>;
  #parsed: { readonly settings: Settings; readonly key: string } | null = null;

  constructor(globals: GlobalVariables) {
    this.#globals = globals;
    this.#values = globals.copy();
  }

  get(name: VariableName): string {
    const { scope, initial } = definitions[name];
    return scope === "global" ? this.#globals.get(name) : (this.#values.get(name) ?? initial);
  }

  number(name: VariableName): number {
    return Number(this.get(name));
  }

  isOn(name: VariableName): boolean {
    return this.get(name) === "ON";
  }

  /** The value must have been validated. */
  set(name: VariableName, value: string): void {
    this.#values.set(name, value);
    if (definitions[name].scope !== "session") this.#parsed = null;
  }

  unset(name: VariableName): void {
    if (this.#values.delete(name)) this.#parsed = null;
  }

  get settings(): Settings {
    return this.#parse().settings;
  }

  /** Equal for sessions with equal settings. */
  get settingsKey(): string {
    return this.#parse().key;
  }

  #parse() {
    if (this.#parsed === null) {
      const settings = { ...settingsOf(this), databaseCharset: this.#values.get("character_set_database") };
      this.#parsed = { settings, key: JSON.stringify([this.get("sql_mode"), Object.values(settings)]) };
    }
    return this.#parsed;
  }
}

function settingsOf(variables: SessionVariables): Settings {
  const sqlMode = new Set(variables.get("sql_mode").match(/\w+/g));
  const selectRowsMax = variables.number("sql_select_limit");
  return {
    sqlMode,
    isStrict: sqlMode.has("STRICT_TRANS_TABLES") || sqlMode.has("STRICT_ALL_TABLES"),
    timeZone: variables.get("time_zone"),
    clientCharset: variables.get("character_set_client"),
    resultsCharset: variables.get("character_set_results") || "binary",
    connectionCollation: variables.get("collation_connection"),
    serverCollation: variables.get("collation_server"),
    autocommit: variables.isOn("autocommit"),
    isReadCommitted: variables.get("transaction_isolation").startsWith("READ-"),
    foreignKeyChecks: variables.isOn("foreign_key_checks"),
    autoIncrementIncrement: variables.number("auto_increment_increment"),
    autoIncrementOffset: variables.number("auto_increment_offset"),
    groupConcatBytesMax: Math.min(variables.number("group_concat_max_len"), variables.number("max_allowed_packet")),
    recursionDepthMax: variables.number("cte_max_recursion_depth"),
    memoryBytesMax: variables.number("tidb_mem_quota_query"),
    rowLockWaitMs: variables.number("innodb_lock_wait_timeout") * 1000,
    schemaLockWaitMs: variables.number("lock_wait_timeout") * 1000,
    executionMsMax: variables.number("max_execution_time"),
    selectRowsMax: Number.isSafeInteger(selectRowsMax) ? selectRowsMax : null,
  };
}
