/** SQL values, expressions and row scans. Pure, so that the SQL server and the stores can share it. */

export { keyPartEncoder } from "./codec/key-parts.ts";
export {
  type Handle,
  handleOfRecord,
  indexSpace,
  intHandle,
  intOfHandle,
  isIndexKey,
  type KeyRange,
  type KeySpace,
  keyAfter,
  metaSpace,
  type Pair,
  prefixEnd,
  prefixRange,
  rangeBeyond,
  recordSpace,
  recordSpaceOfKey,
  spaceOfKey,
  tableIdOfKey,
  tablePrefixOfKey,
} from "./codec/keys.ts";
export { encodeIndexValue, encodeRow, handleColumnId, handleOfEntry, type RowDecoder, rowDecoder, type StoredColumn } from "./codec/row.ts";
export { fromCharset, toCharset } from "./collations/charset.ts";
export { type Collation, collationNamed, collationOfCharset, collations } from "./collations/collation.ts";
export {
  type Accumulator,
  type Aggregate,
  type AggregateState,
  aggregate,
  compileAggregate,
  isAggregateName,
  preciseAggregate,
} from "./functions/aggregates.ts";
export { call, canPushDown, isDeterministic, isVolatile } from "./functions/call.ts";
export { cast, collate, explicitCast, withFullPrecision, withHiddenDigits } from "./functions/casts.ts";
export { compile, compilePredicate } from "./functions/compile.ts";
export {
  type CallExpression,
  type ColumnExpression,
  type ConstantExpression,
  column,
  constant,
  type Evaluator,
  type Expression,
  type ParameterExpression,
  parameter,
  someNode,
} from "./functions/expression.ts";
export { jsonCell, jsonElements, jsonMatches } from "./functions/json-table.ts";
export { bindLiteral, bitsLiteral, numberLiteral, stringLiteral, temporalLiteral } from "./functions/literals.ts";
export { printExpression } from "./functions/print-expression.ts";
export type { ScanAggregation, ScanProgram } from "./scan/scan-program.ts";
export { canRunOnStore, decodeScanOutput, decodeScanTask, encodeScanOutput, encodeScanTask, type ScanTask } from "./scan/scan-task.ts";
export { type RunningScan, startScan } from "./scan/start-scan.ts";
export { defineSqlError, notSupported, SqlError, type SqlErrorDefinition } from "./sql-error.ts";
export { assigner, characterPrefix, zeroValue } from "./values/assign.ts";
export { columnTypeOf, sqlTypeOf, typeKey } from "./values/column-type.ts";
export { commonType, comparisonType } from "./values/common-type.ts";
export { converter } from "./values/convert.ts";
export { complain, defaultEvalSettings, type EvalContext, type EvalSettings, type SessionFunctions } from "./values/eval-context.ts";
export { rangeOf, toInteger } from "./values/exact.ts";
export { formatter } from "./values/format.ts";
export { type KeyBound, keyBound } from "./values/key-bound.ts";
export { comparator, isNativelyOrdered, sortKey, sortKeyPrefix } from "./values/order.ts";
export {
  bigintType,
  booleanType,
  coercibility,
  dateType,
  datetimeType,
  decimalType,
  defaultCollationName,
  doubleType,
  floatingScale,
  isNumeric,
  isString,
  isTemporal,
  jsonType,
  nullType,
  type SqlType,
  stringType,
  type TypeKind,
  timestampType,
  timeType,
  unsignedType,
} from "./values/sql-type.ts";
export { checkTimeZone, offsetSeconds } from "./values/time-zone.ts";
export { decodeUtf8, encodeUtf8, type Integer, type PresentValue, type Row, type Value } from "./values/value.ts";
