/** SQL values, expressions and row scans. Pure, so that the SQL server and the stores can share it. */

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
} from "./codec/keys.ts";
export { encodeIndexValue, encodeRow, handleColumnId, handleOfEntry, type RowDecoder, rowDecoder, type StoredColumn } from "./codec/row.ts";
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
export type { ScanAggregation, ScanProgram } from "./scan/scan-program.ts";
export { defineSqlError, notSupported, SqlError, type SqlErrorDefinition } from "./sql-error.ts";
export { complain, defaultEvalSettings, type EvalContext, type EvalSettings, type SessionFunctions } from "./values/eval-context.ts";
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
export { decodeUtf8, encodeUtf8, type Integer, type PresentValue, type Row, type Value } from "./values/value.ts";
