/** The keys of servers and of rules: what both task.yaml and source.yaml have, and the named blocks of a task. */
import { Secret, Type } from "@skein/base";
import { type ApiKey, block, choice, count, idle, type Key, listOf, maybe, optional, part, text, texts, withoutDefault } from "./keys.ts";

export const securityKeys = block({
  ca: text("ssl-ca", "", "CA certificate file used to verify the server"),
  cert: text("ssl-cert", "", "client certificate file"),
  key: text("ssl-key", "", "file with the key of `ssl-cert`"),
  certAllowedCn: texts(
    "cert-allowed-cn",
    "common names of which the server's certificate must have one, instead of naming `host`; `*` allows any",
  ),
  caBytes: idle("ssl-ca-bytes"),
  certBytes: idle("ssl-cert-bytes"),
  keyBytes: idle("ssl-key-bytes"),
  caBase64: text("ssl-ca-base64", "", "the content of `ssl-ca` in base64"),
  certBase64: text("ssl-cert-base64", "", "the content of `ssl-cert` in base64"),
  keyBase64: text("ssl-key-base64", "", "the content of `ssl-key` in base64"),
});
export type SecurityShape = (typeof securityKeys.schema)["static"];

const api = (path: string): { readonly api: ApiKey } => ({ api: { path, isAlwaysShown: true } });

/** Paths of the OpenAPI are those within the object that is the server: `target_config` of a task, or the source itself. */
export const databaseKeys = block({
  host: text("host", "", "name or address of the server", api("host")),
  port: count("port", 3306, "its port", { maximum: 65_535, ...api("port") }),
  user: text("user", "", "account", api("user")),
  password: {
    name: "password",
    schema: Type.String({ default: "" }),
    about: "password, in plain text or encrypted with `dmctl encrypt`",
    ...api("password"),
    read: (raw: string) => new Secret(raw),
    write: (value: Secret) => value.reveal(),
  } satisfies Key<"password", string, Secret>,
  maxAllowedPacket: idle("max-allowed-packet", null),
  session: {
    ...part(
      "session",
      Type.Record(Type.String(), Type.String(), { default: {} }),
      "session variables; Skein sets `sql_mode`, `foreign_key_checks`, `time_zone`, `autocommit` and the connection's character set itself",
    ),
    api: { path: "session" },
  },
  security: maybe("security", withoutDefault(securityKeys), "TLS"),
});
export type DatabaseShape = (typeof databaseKeys.schema)["static"];

export const filterKeys = block({
  schemaPattern: text("schema-pattern", "", "databases that the rule applies to"),
  tablePattern: text("table-pattern", "", "tables that it applies to; all by default"),
  events: texts("events", "names of events, or of groups such as `all dml`"),
  sqlPatterns: texts("sql-pattern", "regular expressions for DDL statements"),
  // Required: if a rule meant to ignore events defaulted to `Do`, it would block everything else.
  action: choice("action", ["Do", "Ignore", "Error"], "what happens to these events; `Do` replicates only these", {
    fallback: null,
  }),
});
export type FilterShape = (typeof filterKeys.schema)["static"];

const tablePattern = block({
  schema: text("db-name", "", "database pattern; required"),
  table: text("tbl-name", "", "table pattern; all by default"),
});

export const allowListKeys = block({
  doTables: listOf("do-tables", tablePattern, "only these tables"),
  doDbs: texts("do-dbs", "only databases that match one of these patterns"),
  ignoreTables: listOf("ignore-tables", tablePattern, "all but these tables; applies only if `do-tables` is empty"),
  ignoreDbs: texts("ignore-dbs", "all but these databases; applies only if `do-dbs` is empty"),
});
export type AllowListShape = (typeof allowListKeys.schema)["static"];

const extraction = <const Name extends string>(regexpName: Name, what: string) =>
  block({
    regexp: text(regexpName, "", `regular expression for ${what}; its first group is the value`),
    column: text("target-column", "", "target column that receives the value"),
  });

export const routeKeys = block({
  schemaPattern: text("schema-pattern", "", "databases that the rule applies to"),
  tablePattern: text("table-pattern", "", "tables that it applies to; omit it to route whole databases"),
  targetSchema: text("target-schema", "", "their database in the target"),
  targetTable: text("target-table", "", "their table in the target; the same name by default"),
  extractTable: optional("extract-table", extraction("table-regexp", "the table's name"), "a column from the table's name"),
  extractSchema: optional("extract-schema", extraction("schema-regexp", "the database's name"), "a column from the database's name"),
  extractSource: optional("extract-source", extraction("source-regexp", "the source's id"), "a column from the source's id"),
});
export type RouteShape = (typeof routeKeys.schema)["static"];

export const expressionKeys = block({
  schema: text("schema", "", "database of the source"),
  table: text("table", "", "its table"),
  insertValueExpr: text("insert-value-expr", "", "skip inserted rows that match"),
  updateOldValueExpr: text("update-old-value-expr", "", "the same for rows before an update"),
  updateNewValueExpr: text("update-new-value-expr", "", "the same for rows after an update; if both are set, both must match"),
  deleteValueExpr: text("delete-value-expr", "", "skip deleted rows that match"),
});
export type ExpressionShape = (typeof expressionKeys.schema)["static"];
