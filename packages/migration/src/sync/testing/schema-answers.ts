/** What replication asks a source or a target around DDL. An unknown question throws, so that no guess passes for an answer. */
import type { ResultSet } from "@skein/mysql";
import type { SchemaServer } from "./schema-server.ts";

type Rows = (string | null)[][];

const answers: readonly (readonly [RegExp, (server: SchemaServer, subject: string) => Rows])[] = [
  [/^SHOW CREATE TABLE (\S+)$/, (server, name) => [[name, server.showCreate(name)]]],
  [
    /^CHECKSUM TABLE (\S+)$/,
    (server, name) => [
      [
        name,
        JSON.stringify(
          server.rowsOf(name),
          server.shapes.get(name)?.columns.map((column) => column.name),
        ),
      ],
    ],
  ],
  [/^SELECT 1 FROM (\S+) LIMIT 1$/, (server, name) => (server.rowsOf(name).length > 0 ? [["1"]] : [])],
  [/SCHEMATA WHERE SCHEMA_NAME = \w*'(\w+)'$/, ({ schemas }, name) => (schemas.has(name) ? [["latin1", "latin1_swedish_ci"]] : [])],
  [
    /^SELECT TABLE_NAME FROM .* TABLE_SCHEMA = \w*'(\w+)'$/,
    (server, schema) => names(server).flatMap(([of, name]) => (of === schema ? [[name]] : [])),
  ],
  [/^SELECT TABLE_SCHEMA, TABLE_NAME, IF\(ENGINE/, (server) => names(server).map((name) => [...name, null])],
  [
    /^SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE/,
    (server) => names(server).map((name) => [...name, "BASE TABLE", "InnoDB", "0", "0", "0"]),
  ],
  [/REFERENTIAL_CONSTRAINTS\b/, () => []],
  [/information_schema.(?:VIEW|ROUTINE|EVENT)S\b|_copy_plan\b/, () => []],
  [/USER_PRIVILEGES\b/, () => [["0"]]],
  [/^SELECT MAX\(ENGINE\)/, () => [["InnoDB", "InnoDB"]]],
  [/^SELECT MAX\(LOCATE/, () => [["0", "0"]]],
  [/^SELECT 1 FROM information_schema.engines/, () => [["1"]]],
  [/^SELECT @@auto_increment_increment/, () => [["1", "1", "1", "InnoDB"]]],
  [/^SELECT @@global.default_storage_engine$/, () => [["InnoDB"]]],
];

export function answer(server: SchemaServer, text: string): ResultSet {
  const sql = text.replaceAll("`", "");
  for (const [pattern, rowsOf] of answers) {
    const match = pattern.exec(sql);
    if (match !== null) return { columns: [], rows: rowsOf(server, match[1] ?? "") };
  }
  throw new Error(`not a question of this model: ${sql}`);
}

const names = ({ shapes }: SchemaServer) => [...shapes.keys()].map((name) => name.split(".") as [schema: string, table: string]);
