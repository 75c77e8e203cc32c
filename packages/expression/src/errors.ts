import type { ByteString } from "@skein/mysql";
import { defineSqlError as define } from "./sql-error.ts";
import { decodeUtf8 } from "./values/value.ts";

const quoted = (value: ByteString): string => `'${decodeUtf8(value.slice(0, 128))}'`;
const place = (column: string, row: number): string => `for column '${column}' at row ${row}`;
const incorrectFor = (type: string, value: ByteString, column: string, row: number): string =>
  `Incorrect ${type} value: ${quoted(value)} ${place(column, row)}`;

/** Drivers and applications match on some of these messages, so they follow MySQL's form. */
export const valueErrors = {
  unknownUnit: define(1064, "42000", (unit: string) => `'${unit}' is not a unit of time that can be used here`),
  unknownCharset: define(1115, "42000", (name: string) => `Unknown character set: '${name}'. SHOW CHARACTER SET lists the supported ones`),
  wrongArguments: define(1210, "HY000", (name: string) => `Incorrect arguments to ${name}`),
  collationMismatch: define(
    1253,
    "42000",
    (collation: string, charset: string) => `COLLATION '${collation}' is not valid for CHARACTER SET '${charset}'`,
  ),
  concatCut: define(1260, "HY000", () => "The result of GROUP_CONCAT() was cut; raise group_concat_max_len"),
  outOfRange: define(1264, "22003", (column: string, row: number) => `Out of range value ${place(column, row)}`),
  dataTruncated: define(1265, "01000", (column: string, row: number) => `Data truncated ${place(column, row)}`),
  collationMix: define(
    1267,
    "HY000",
    (a: string, b: string, operation: string) =>
      `Illegal mix of collations (${a}) and (${b}) for operation '${operation}'; choose one with COLLATE`,
  ),
  unknownCollation: define(1273, "HY000", (name: string) => `Unknown collation: '${name}'. SHOW COLLATION lists the supported ones`),
  truncated: define(1292, "22007", (type: string, value: ByteString) => `Truncated incorrect ${type} value: ${quoted(value)}`),
  incorrectTemporal: define(1292, "22007", (type: string, value: ByteString) => `Incorrect ${type} value: ${quoted(value)}`),
  incorrectTemporalFor: define(1292, "22007", incorrectFor),
  unknownTimeZone: define(1298, "HY000", (name: string) => `Unknown or incorrect time zone: '${name}'`),
  invalidText: define(1300, "HY000", (charset: string, bytes: string) => `Invalid ${charset} character string: '${bytes}'`),
  resultTooLarge: define(1301, "HY000", (bytes: number) => `The result of a function would be larger than ${bytes} bytes`),
  unknownFunction: define(1305, "42000", (name: string) => `FUNCTION ${name} does not exist or is not supported by this server`),
  divisionByZero: define(1365, "22012", () => "Division by 0"),
  incorrectFor: define(1366, "HY000", incorrectFor),
  illegalDouble: define(1367, "22007", (text: string) => `Illegal double ${quoted(text)} value found during parsing`),
  tooLong: define(1406, "22001", (column: string, row: number) => `Data too long ${place(column, row)}`),
  incorrectArgument: define(
    1411,
    "HY000",
    (type: string, value: ByteString, name: string) => `Incorrect ${type} value: ${quoted(value)} for function ${name}`,
  ),
  scaleTooBig: define(1425, "42000", (scale: number, max: number) => `Too big scale ${scale} specified. Maximum is ${max}`),
  precisionTooBig: define(1426, "42000", (digits: number, max: number) => `Too big precision ${digits} specified. Maximum is ${max}`),
  scaleAbovePrecision: define(1427, "42000", () => "For DECIMAL(M,D), M must be at least D"),
  dateOverflow: define(1441, "22008", () => "Datetime function: datetime field overflow"),
  incorrectLiteral: define(1525, "HY000", (type: string, value: ByteString) => `Incorrect ${type} value: ${quoted(value)}`),
  argumentCount: define(1582, "42000", (name: string) => `Incorrect parameter count in the call to native function '${name}'`),
  overflow: define(1690, "22003", (type: string, operation: string) => `${type} value is out of range in '${operation}'`),
  unreadableRow: define(
    1712,
    "HY000",
    (key: ByteString) =>
      `The value of key ${Buffer.from(key, "latin1").toString("hex")} is not a valid row. Check whether a key-value client wrote to this table`,
  ),
  invalidLogarithm: define(3020, "2201E", () => "Invalid argument for logarithm"),
  invalidJsonFor: define(3140, "22032", (reason: string, column: string) => `Invalid JSON text for column '${column}': ${reason}`),
  invalidJson: define(3141, "22032", (reason: string) => `Invalid JSON text in an argument: ${reason}`),
  invalidJsonPath: define(3143, "42000", (position: number) => `Invalid JSON path expression near character ${position}`),
  binaryJson: define(3144, "22032", () => "Cannot create a JSON value from a string with CHARACTER SET 'binary'"),
  notJson: define(3146, "22032", () => "Invalid data type for a JSON document; a JSON string or JSON type is required"),
  jsonWildcard: define(3149, "42000", () => "This JSON path may not contain *, ** or an array range"),
  jsonTooLarge: define(3150, "22032", (count: number) => `The JSON document has more than ${count} values`),
  jsonRootPath: define(3153, "42000", () => "The path expression '$' is not allowed in this context"),
  jsonOneOrAll: define(3154, "42000", () => "The second argument must be 'one' or 'all'"),
  jsonTooDeep: define(3157, "22032", (depth: number) => `The JSON document exceeds the maximum depth of ${depth}`),
  jsonNullKey: define(3158, "22032", () => "JSON documents may not contain NULL member names"),
  jsonNotCell: define(3165, "42000", () => "The JSON path must end in an array position"),
  invalidPattern: define(3685, "HY000", (reason: string) => `Invalid regular expression (RE2 syntax): ${reason}`),
  patternIndex: define(3686, "HY000", () => "Index out of bounds in regular expression search"),
  matchTooCostly: define(3699, "HY000", () => "Matching this pattern would take too long; use a shorter pattern or text"),
};
