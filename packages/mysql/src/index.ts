export { BinlogCopyReader, type BinlogPiece, copyBinlog } from "./binlog/binlog-copy.ts";
export { type BinlogFileOptions, readBinlogFile } from "./binlog/binlog-file.ts";
export { type BinlogStreamOptions, isFrame, openBinlogStream } from "./binlog/binlog-stream.ts";
export type {
  BinlogEvent,
  EventFacts,
  FormatEvent,
  GtidEvent,
  HeartbeatEvent,
  IncidentEvent,
  OtherEvent,
  PreviousGtidsEvent,
  QueryEvent,
  RotateEvent,
  RowsEvent,
  RowsQueryEvent,
  StatementContextEvent,
  StopEvent,
  TableMapEvent,
  XaPrepareEvent,
  XidEvent,
} from "./binlog/core/events.ts";
export { fitsLog, hasHiddenPeriod, hiddenColumnCount, isRowEnd, isRowStart, isVersioned } from "./binlog/core/hidden-columns.ts";
export { MalformedBinlogError } from "./binlog/core/malformed.ts";
export { updatesDirectly } from "./binlog/core/omitted-columns.ts";
export {
  type BinlogFileName,
  compareBinlogFiles,
  comparePositions,
  comparePositionsByGtid,
  firstOffset,
  formatPosition,
  type Position,
  parseBinlogFileName,
  parsePosition,
  withoutFolder,
} from "./binlog/core/position.ts";
export { startTransactionClause } from "./binlog/core/query-event.ts";
export type { JsonEdit, PartialRow, RowDecoder } from "./binlog/core/row-decoder.ts";
export { columnType, type MappedColumn, type TableMap } from "./binlog/core/table-map.ts";
export { logOwner } from "./binlog/log-owner.ts";
export {
  type BinlogFileFacts,
  currentPosition,
  gtidSetAt,
  listBinlogs,
  logStatus,
  mariadbGtidsAtEnd,
  mariadbGtidsByReading,
} from "./binlog/positions.ts";
export { createRowDecoder } from "./binlog/tools.ts";
export { type MysqlEndpoint, type MysqlTls } from "./client/authenticate.ts";
export {
  type Connection,
  type ConnectionMode,
  type ConnectionOptions,
  type ExecuteResult,
  openConnection,
  type PreparedStatement,
  type ResultSet,
  type RowPacketBatch,
} from "./client/connection.ts";
export { MysqlConnectionError, MysqlServerError } from "./client/errors.ts";
export { createPool, type Lease, type Pool, type PoolOptions } from "./client/pool.ts";
export { type ListedReplica, listReplicas, replicaHost } from "./client/replicas.ts";
export { charsetOfCollation, decodeText, utf8ByteString } from "./core/charset.ts";
export { exactJsonSql, hasJsonMarks, jsonTypesSql, markJson, withoutJsonMarks } from "./core/exact-json.ts";
export { framePacket, PacketFramer, partBytesMax } from "./core/packet-framer.ts";
export { parametersMax, type RowSpan } from "./core/prepared-rows.ts";
export { quoteByteString, quoteIdentifier, quoteTable, quoteText, unquoteTable } from "./core/quote.ts";
export { parseTextRow, type ResultColumn } from "./core/result-packets.ts";
export { sqlModeNames } from "./core/sql-mode.ts";
export type {
  CheckDefinition,
  ColumnDefinition,
  ColumnType,
  ForeignKeyDefinition,
  IndexDefinition,
  IndexPart,
  SchemaDefinition,
  TableDefinition,
} from "./core/table.ts";
export { generatedKeyOf, ignoresForeignKeys, isUnique } from "./core/table.ts";
export {
  familyFacts,
  isBytesType,
  isExactNumberType,
  isIntegerType,
  isKeptAsBlob,
  isLargeType,
  isSizedType,
  isTextOrBytesType,
  isTextType,
  type TypeFacts,
  type TypeFamily,
  type TypeName,
  typeFacts,
  typeNames,
} from "./core/type-facts.ts";
export type { ByteString, Row, Value } from "./core/value.ts";
export { alterTable, renameColumnsIn, renamedTable } from "./ddl/core/alter-table.ts";
export type {
  AlterChange,
  AlterTable,
  CheckSpec,
  ColumnSpec,
  CreateTable,
  DatabaseOptions,
  DdlStatement,
  ForeignKeySpec,
  IndexSpec,
  OtherStatement,
  ReferencesSpec,
  TableName,
  TableOption,
  TypeSpec,
} from "./ddl/core/ast.ts";
export {
  canonicalCharset,
  canonicalCollation,
  charsetBytesMax,
  type DdlDialect,
  defaultCollation,
  dialectOf,
  encodingOf,
  isNoPad,
  mapCharset,
  mapCollation,
} from "./ddl/core/collations.ts";
export { canonicalDefault, unquote } from "./ddl/core/default-value.ts";
export { ddlErrors, isStructureError } from "./ddl/core/errors.ts";
export { ddlEventTypes } from "./ddl/core/event-types.ts";
export { readsBytes } from "./ddl/core/family-functions.ts";
export { createLexer, type ServerFlavor, type Token as SqlToken, tokenize } from "./ddl/core/lexer.ts";
export { comparedParts, hasCoarseSortKey, overlongParts, unhashedPart, withShortParts } from "./ddl/core/long-keys.ts";
export { anyCase, lowerName } from "./ddl/core/lower-name.ts";
export { mysqlCheckFitter } from "./ddl/core/mysql-checks.ts";
export {
  type NameInText,
  outlineStatement,
  renameInText,
  type StatementOutline,
  type StatementVariable,
  schemaOfName,
} from "./ddl/core/outline.ts";
export { type ParseOptions, parseStatement, parseStatements } from "./ddl/core/parser.ts";
export { partitionNames } from "./ddl/core/partitions.ts";
export { isReservedLater } from "./ddl/core/portable-names.ts";
export { needsExpression } from "./ddl/core/print-expression.ts";
export { type PrintOptions, printStatement } from "./ddl/core/printer.ts";
export {
  createSchemaTracker,
  type ParseCreateTableOptions,
  parseCreateTable,
  type SchemaTracker,
  type SessionFacts,
  type TrackedChange,
  type TrackerOptions,
  type TrackerSnapshot,
} from "./ddl/core/schema-tracker.ts";
export {
  mapSpellings,
  mapTables,
  type QualifiedName,
  splitStatement,
  statementRenames,
  statementSchema,
  statementTables,
  withDefaultSchema,
  withRenameApart,
} from "./ddl/core/statement-operations.ts";
export { type BuildContext, buildTable, findColumn, isForeignKeyIndex, sameName } from "./ddl/core/table-builder.ts";
export {
  definitionToStatement,
  type TargetOptions,
  type TargetTable,
  targetCreateTable,
} from "./ddl/core/target-table.ts";
export { mapUnionParts, unionParts } from "./ddl/core/union-parts.ts";
export { binlogErrors } from "./errors.ts";
export {
  emptyGtidSet,
  type GtidSet,
  gtidFlavorOf,
  gtidSetAhead,
  gtidSetContains,
  gtidSetHas,
  gtidSetIntersect,
  gtidSetSubtract,
  gtidSetUnion,
  parseGtidSet,
} from "./gtid/gtid-set.ts";
export { type MariadbGtid, MariadbGtidSet, parseMariadbGtidSet } from "./gtid/mariadb-gtid-set.ts";
export { MysqlGtidSet, parseMysqlGtidSet } from "./gtid/mysql-gtid-set.ts";
export type * as Ast from "./query/core/ast.ts";
export { SqlParseError } from "./query/core/errors.ts";
export { parseSql, parseSqlExpression, parseSqlQuery } from "./query/core/parse-sql.ts";
export { qualifyTables } from "./query/core/qualify-tables.ts";
export { reservedWords } from "./query/core/reserved-words.ts";
export { isSameCondition, isSameExpression } from "./query/core/same-expression.ts";
export { type StatementShape, statementShape } from "./query/core/statement-shape.ts";
export { subexpressions } from "./query/core/subexpressions.ts";
