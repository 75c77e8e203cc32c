/** How a scan program travels to a store, and its output back. */
import { keyText } from "@skein/base";
import { decodeValues, encodeValues } from "../codec/row.ts";
import { canPushDown } from "../functions/call.ts";
import type { EvalContext } from "../values/eval-context.ts";
import type { Value } from "../values/value.ts";
import type { ScanProgram } from "./scan-program.ts";

export interface ScanTask {
  readonly program: ScanProgram;
  readonly inputs: Omit<EvalContext, "warn" | "session">;
  readonly reverse: boolean;
  readonly rowsMax: number;
}

/** Raise it when the form or the meaning of programs changes: stores of another version then leave the work to the SQL server. */
const taskVersion = 2;
const taskBytesMax = 1024 * 1024;

export function canRunOnStore({ filter, projection = [], aggregation }: ScanProgram): boolean {
  const { groupBy = [], aggregates = [] } = aggregation ?? {};
  const expressions = [filter ?? [], projection, groupBy, ...aggregates.map(({ args }) => args)].flat();
  return expressions.every((expression) => canPushDown(expression));
}

/** Null if the task is too large to be worth sending. */
export function encodeScanTask(task: ScanTask): Uint8Array | null {
  const { timeZone, nowMicros, strict, noZeroDate, noZeroInDate, allowInvalidDates, errorForDivisionByZero, parameters } = task.inputs;
  const inputs: ScanTask["inputs"] = {
    timeZone,
    nowMicros,
    strict,
    noZeroDate,
    noZeroInDate,
    allowInvalidDates,
    errorForDivisionByZero,
    parameters,
  };
  const text = JSON.stringify({ ...task, inputs, version: taskVersion }, (_name, value: unknown) =>
    fitsJson(value) ? value : { encodedValue: encodeValues([value as Value]) },
  );
  return text.length > taskBytesMax ? null : Buffer.from(text);
}

export function decodeScanTask(bytes: Uint8Array): ScanTask {
  const task = JSON.parse(new TextDecoder().decode(bytes), (_name, value: { readonly encodedValue?: string } | null) =>
    value?.encodedValue === undefined ? value : decodeValues(value.encodedValue)[0],
  ) as ScanTask & { readonly version: number };
  if (task.version !== taskVersion) throw new RangeError(`the scan task has version ${task.version}, not ${taskVersion}`);
  return task;
}

function fitsJson(value: unknown): boolean {
  return typeof value === "number" ? Number.isFinite(value) && !Object.is(value, -0) : typeof value !== "bigint";
}

/** The number of rows, followed by their values. */
export function encodeScanOutput(rows: readonly Value[][]): Uint8Array {
  const values: Value[] = [rows.length];
  for (const row of rows) for (const value of row) values.push(value);
  return Buffer.from(encodeValues(values), "latin1");
}

export function decodeScanOutput(bytes: Uint8Array): Value[][] {
  const values = decodeValues(keyText(bytes));
  const count = values[0] as number;
  const width = (values.length - 1) / count;
  return Array.from({ length: count }, (_, index) => values.slice(1 + index * width, 1 + (index + 1) * width));
}
