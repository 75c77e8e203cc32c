/** Functions from `@skein/expression`. Filter values have no static types, so a call is compiled for each set of types that it meets. */
import {
  bigintType,
  call,
  coercibility,
  collations,
  column,
  compile,
  constant,
  dateType,
  datetimeType,
  decimalType,
  decodeUtf8,
  defaultEvalSettings,
  doubleType,
  type EvalContext,
  type Evaluator,
  encodeUtf8,
  formatter,
  isDeterministic,
  jsonType,
  nullType,
  SqlError,
  type SqlType,
  stringType,
  temporalLiteral,
  typeKey,
  unsignedType,
  type Value,
} from "@skein/expression";
import { ExpressionError } from "./token-reader.ts";
import { Decimal, type Scalar, Text } from "./values.ts";

interface Typed {
  readonly type: SqlType;
  readonly value: Value;
}

/** Times are local already. Zero dates are values like any other, as they are in the source. */
const context: EvalContext = { ...defaultEvalSettings, noZeroDate: false, noZeroInDate: false, parameters: [], warn: () => {} };
const variantCountMax = 64;

/** `constants` has the arguments that are known before any row. Throws ExpressionError, as does the result. */
export function libraryFunction(name: string, constants: readonly (Scalar | undefined)[]): (values: readonly Scalar[]) => Scalar {
  const variants = new Map<string, { readonly evaluate: Evaluator; readonly type: SqlType }>();
  const variantFor = (typed: readonly Typed[]) => {
    const expression = call(
      name,
      typed.map(({ type, value }, at) => (constants[at] === undefined ? column(at, type) : constant(value, type))),
    );
    if (!isDeterministic(expression)) throw new ExpressionError(`function ${name} does not depend on the row alone`);
    return { evaluate: compile(expression), type: expression.type };
  };
  reported(name, () => variantFor(constants.map((value) => typedValue(value ?? null))));
  return (values) =>
    reported(name, () => {
      const typed = values.map(typedValue);
      const key = typed.map(({ type }) => typeKey(type)).join();
      const variant = variants.get(key) ?? variantFor(typed);
      if (variants.size < variantCountMax) variants.set(key, variant);
      const row = typed.map(({ value }) => value);
      return scalarOf({ type: variant.type, value: variant.evaluate(row, context) }, values);
    });
}

const unknownFunction = 1305;

function reported<T>(name: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    throw new ExpressionError(error.errno === unknownFunction ? `function ${name} is not supported` : `${name}: ${error.message}`);
  }
}

function typedValue(value: Scalar): Typed {
  if (value === null) return { type: nullType, value };
  if (typeof value === "number") return { type: doubleType, value };
  if (typeof value === "bigint") return { type: value < 2n ** 63n ? bigintType : unsignedType, value: narrowed(value) };
  if (value instanceof Decimal) return { type: decimalType(65, value.scale), value: narrowed(value.unscaled) };
  const { text, kind, collation } = value;
  if (kind === "json") return { type: jsonType, value: encodeUtf8(text) };
  if (kind === "date") return { type: dateType, value: text };
  if (kind === "datetime") return { type: datetimeType(Math.max(0, text.length - 20)), value: text };
  if (kind === "time") return temporalLiteral("time", text);
  const type = stringType(65_535, nearestCollation(collation), collation === null ? coercibility.literal : coercibility.column);
  return { type, value: collation === "binary" ? text : encodeUtf8(text) };
}

const narrowed = (value: bigint) => (Number.isSafeInteger(Number(value)) ? Number(value) : value);

const knownCollations = new Set(collations.map(({ name }) => name));

function nearestCollation(name: string | null): string {
  if (name === null) return "utf8mb4_general_ci";
  if (knownCollations.has(name)) return name;
  return name.endsWith("_bin") ? "utf8mb4_bin" : name.endsWith("_cs") ? "utf8mb4_0900_as_cs" : "utf8mb4_general_ci";
}

function scalarOf({ type, value }: Typed, inputs: readonly Scalar[]): Scalar {
  if (value === null) return null;
  switch (type.kind) {
    case "null":
      return null;
    case "integer":
      return BigInt(value);
    case "decimal":
      return new Decimal(BigInt(value), type.scale);
    case "double":
      return Number(value);
    case "date":
    case "datetime":
    case "timestamp":
    case "time":
      return new Text(formatter(type)(value, context) ?? "", null, type.kind === "timestamp" ? "datetime" : type.kind);
    case "json": {
      const isText = inputs[0] instanceof Text && inputs[0].kind !== "json";
      return new Text(decodeUtf8(String(value)), "utf8mb4_bin", isText ? "jsonText" : "json");
    }
    case "string":
    case "members":
      return type.collation === "binary"
        ? new Text(String(value), "binary")
        : new Text(decodeUtf8(String(value)), collationOf(type, inputs));
  }
}

/** That of the column it came from, even if only a similar one is known to the library. */
function collationOf({ collation }: SqlType, inputs: readonly Scalar[]): string | null {
  const origin = inputs.find(
    (input) => input instanceof Text && input.collation !== null && nearestCollation(input.collation) === collation,
  );
  if (origin instanceof Text) return origin.collation;
  return collation.endsWith("_bin") ? collation : null;
}
