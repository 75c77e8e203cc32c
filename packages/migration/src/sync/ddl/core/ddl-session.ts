/** The session under which a statement ran at the source, as assignments for the one that runs it in the target. */
import { charsetOfCollation, type DdlDialect, mapCollation, type QueryEvent, type SessionFacts, sqlModeNames } from "@skein/mysql";
import { lacksMysqlCollations } from "./version-differences.ts";

/** The initial settings of a target session. */
export interface SessionDefaults {
  readonly increment: number;
  readonly offset: number;
  readonly explicitDefaultsForTimestamp: boolean;
  /** The source's default engine; null if the target's is the same. */
  readonly engine: string | null;
}

export interface SessionOptions {
  readonly flavor: "mysql" | "mariadb";
  /** The target's version, as in versioned comments: 101106. */
  readonly targetVersion: number;
  /** In a form that the target accepts. */
  readonly timezone: string;
  /** Settings that already match are not set again, since an unprivileged account may not set them. */
  readonly defaults: SessionDefaults;
  /** The source's collations by number. */
  readonly collationNames: ReadonlyMap<number, string>;
  /** The text is sent in the charset that the source's client spoke, not in UTF-8. */
  readonly isAsLogged: boolean;
  /** A foreign key joins a table that is not migrated, or whose rows are newer than the statement: the target cannot check it. */
  readonly lacksKeyRows: boolean;
}

/** Modes that both families support and that affect a rewritten statement. The printer handles quoting. */
const portableModes: ReadonlySet<string> = new Set([
  "ALLOW_INVALID_DATES",
  "ERROR_FOR_DIVISION_BY_ZERO",
  "HIGH_NOT_PRECEDENCE",
  "NO_AUTO_VALUE_ON_ZERO",
  "NO_ENGINE_SUBSTITUTION",
  "NO_UNSIGNED_SUBTRACTION",
  "NO_ZERO_DATE",
  "NO_ZERO_IN_DATE",
  "PAD_CHAR_TO_FULL_LENGTH",
  "STRICT_ALL_TABLES",
  "STRICT_TRANS_TABLES",
]);

/** Bits that MySQL 8 has dropped, but that a binlog may still contain. */
const goneFromMysql =
  /^(?:POSTGRESQL|ORACLE|MSSQL|DB2|MAXDB|NO_KEY_OPTIONS|NO_TABLE_OPTIONS|NO_FIELD_OPTIONS|MYSQL323|MYSQL40|NO_AUTO_CREATE_USER|IGNORE_BAD_TABLE_OPTIONS)$/;

const onOff = (value: boolean) => (value ? "1" : "0");

/** Otherwise MariaDB refuses to alter a system-versioned table. */
const keepingHistory = (version: number) => (version >= 100_300 ? ["system_versioning_alter_history = KEEP"] : []);

/** Settings for a statement that was rewritten as `sql`: its time, time zone, collations within a family, and the modes that still apply. */
export function rebuiltSession(
  event: QueryEvent,
  options: Omit<SessionOptions, "isAsLogged" | "lacksKeyRows"> & { readonly dialect: DdlDialect; readonly sql: string },
): string[] {
  const { flavor, targetVersion, dialect, timezone, defaults } = options;
  const assignments = [...timeOf(event, timezone, dialect), ...whatIsUnsaid(event, defaults)];
  if (dialect === flavor && takesCharacters(event, options.sql)) assignments.push(...collationsOf(event, options));
  if (dialect === "mariadb") assignments.push(...keepingHistory(targetVersion));
  if (event.sqlMode === null) return assignments;
  const logged = sqlModeNames(event.sqlMode, flavor).filter((mode) => portableModes.has(mode));
  // In strict mode these can only refuse old rows, which the target may read although the source did not.
  const isStrict = logged.some((mode) => mode.startsWith("STRICT_"));
  const modes = logged.filter((mode) => !(isStrict && mode.startsWith("NO_ZERO_")));
  // MariaDB truncates excess fractional seconds and MySQL rounds them. Each has a mode that imitates the other.
  const truncates = truncatesFractions(event, flavor);
  if (dialect === "mysql" && truncates) modes.push("TIME_TRUNCATE_FRACTIONAL");
  if (dialect === "mariadb" && !truncates) modes.push("TIME_ROUND_FRACTIONAL");
  return [...assignments, `sql_mode = '${modes.join(",")}'`];
}

export function truncatesFractions({ sqlMode }: QueryEvent, flavor: SessionOptions["flavor"]): boolean {
  const modes = sqlModeNames(sqlMode ?? 0n, flavor);
  return flavor === "mariadb" ? !modes.includes("TIME_ROUND_FRACTIONAL") : modes.includes("TIME_TRUNCATE_FRACTIONAL");
}

/** Settings for running a statement verbatim within a family. */
export function writtenSession(event: QueryEvent, options: SessionOptions): string[] {
  const { flavor, targetVersion, isAsLogged, lacksKeyRows, defaults } = options;
  const assignments = [...timeOf(event, options.timezone, flavor), ...whatIsUnsaid(event, defaults)];
  const { clientCollation, serverCollation } = event;
  if (serverCollation !== null) assignments.push(`collation_server = ${collationIn(options, serverCollation)}`);
  assignments.push(...collationsOf(event, options));
  if (event.foreignKeyChecks !== null) assignments.push(`foreign_key_checks = ${onOff(event.foreignKeyChecks && !lacksKeyRows)}`);
  if (event.uniqueChecks !== null) assignments.push(`unique_checks = ${onOff(event.uniqueChecks)}`);
  if (event.explicitDefaultsForTimestamp !== null && event.explicitDefaultsForTimestamp !== defaults.explicitDefaultsForTimestamp)
    assignments.push(`explicit_defaults_for_timestamp = ${onOff(event.explicitDefaultsForTimestamp)}`);
  if (flavor === "mariadb") {
    if (event.checkConstraintChecks !== null) assignments.push(`check_constraint_checks = ${onOff(event.checkConstraintChecks)}`);
    // The target's time limit or strict option checks must not fail a statement that succeeded in the source.
    assignments.push("max_statement_time = 0", "innodb_strict_mode = 0");
    assignments.push(...keepingHistory(targetVersion));
  }
  if (event.sqlMode !== null) {
    const modes = sqlModeNames(event.sqlMode, flavor).filter((mode) => flavor === "mariadb" || !goneFromMysql.test(mode));
    // Folders of the source's machine (DATA DIRECTORY) are not the target's.
    assignments.push(`sql_mode = '${[...new Set([...modes, "NO_DIR_IN_CREATE"])].join(",")}'`);
  }
  // Last: from here on the server reads what it gets in this charset.
  const client = clientCollation === null ? null : charsetOfCollation(clientCollation);
  if (isAsLogged && client !== null) assignments.push(`character_set_client = ${client === "utf8mb3" ? "utf8" : client}`); // the name that every version knows
  return assignments;
}

type CollationOptions = Pick<SessionOptions, "flavor" | "targetVersion" | "collationNames">;

/** They decide how the literals and casts of an expression compare, for good. */
function collationsOf(event: QueryEvent, options: CollationOptions): string[] {
  const { flavor, targetVersion, collationNames } = options;
  const own = event.connectionCollation === null ? [] : [`collation_connection = ${collationIn(options, event.connectionCollation)}`];
  if (flavor === "mysql") return [...own, ...utf8mb4Of(event, collationNames)];
  const pairs = event.defaultCollations.flatMap(({ charset, collation }) => {
    const name = collationNames.get(collation);
    return name === undefined ? [] : [`${charset}=${name}`];
  });
  return targetVersion >= 110_200 ? [...own, `character_set_collations = '${pairs.join(",")}'`] : own;
}

function collationIn({ flavor, targetVersion, collationNames }: CollationOptions, id: number): string | number {
  const name = collationNames.get(id) ?? "";
  return lacksMysqlCollations(flavor, targetVersion) && name.includes("_0900_") ? mapCollation(name, flavor).name : id;
}

/** A rewritten statement may repeat a default from an earlier one, which the charset of this session would turn into `?`. */
function takesCharacters({ connectionCollation, sql: logged }: QueryEvent, sql: string): boolean {
  if (charsetOfCollation(connectionCollation ?? 0) === "utf8mb4") return true;
  const written = new Set(logged);
  return (sql.match(/\P{ASCII}/gu) ?? []).every((character) => written.has(character));
}

/** The session's default collation for utf8mb4. It differs on sources that began as replicas of MySQL 5.7. */
function utf8mb4Of({ defaultCollations }: QueryEvent, collationNames: ReadonlyMap<number, string>): string[] {
  const name = collationNames.get(defaultCollations.find(({ charset }) => charset === "utf8mb4")?.collation ?? 0);
  return name === undefined ? [] : [`default_collation_for_utf8mb4 = ${name}`];
}

function timeOf(event: QueryEvent, timezone: string, dialect: DdlDialect): string[] {
  const fraction = event.microseconds === 0 ? "" : `.${String(event.microseconds).padStart(6, "0")}`;
  return [
    `TIMESTAMP = ${event.timestamp}${fraction}`,
    `time_zone = '${timezone}'`,
    // Any target but TiDB may default to another locale than en_US.
    ...(event.timeLocale > 0 || dialect !== "tidb" ? [`lc_time_names = ${event.timeLocale}`] : []),
  ];
}

/** Auto-increment settings, and the engine for tables that name none. */
function whatIsUnsaid({ autoIncrement, insertId }: QueryEvent, defaults: SessionDefaults): string[] {
  const { increment, offset } = autoIncrement ?? { increment: 1, offset: 1 };
  return [
    ...(increment === defaults.increment ? [] : [`auto_increment_increment = ${increment}`]),
    ...(offset === defaults.offset ? [] : [`auto_increment_offset = ${offset}`]),
    ...(insertId === null ? [] : [`insert_id = ${insertId}`]),
    ...(defaults.engine === null ? [] : [`default_storage_engine = ${defaults.engine}`]),
  ];
}

/** The session settings that the schema tracker needs. */
export function sessionFacts(event: QueryEvent, collationNames: ReadonlyMap<number, string>): SessionFacts {
  const collations = event.defaultCollations.flatMap(({ charset, collation }): [string, string][] => {
    const name = collationNames.get(collation);
    return name === undefined ? [] : [[charset, name]];
  });
  const serverCollation = collationNames.get(event.serverCollation ?? 0);
  return {
    ...(serverCollation === undefined ? {} : { serverCollation }),
    ...(event.schema === "" ? {} : { defaultSchema: event.schema }),
    ...(event.explicitDefaultsForTimestamp === null ? {} : { explicitDefaultsForTimestamp: event.explicitDefaultsForTimestamp }),
    ...(event.foreignKeyChecks === null ? {} : { foreignKeyChecks: event.foreignKeyChecks }),
    collations: Object.fromEntries(collations),
  };
}
