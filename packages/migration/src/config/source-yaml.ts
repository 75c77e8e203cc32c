/** Reading and writing source.yaml. */
import { stringify } from "yaml";
import { dmErrors } from "../errors.ts";
import { checkEventFilter } from "./check-rules.ts";
import { endpointFromShape, endpointToShape, type PrintOptions } from "./endpoint.ts";
import { at, inFile } from "./place.ts";
import { readShape } from "./read-shape.ts";
import { maskSecrets } from "./secrets.ts";
import type { FileReader } from "./security.ts";
import type { SourceConfig } from "./source-config.ts";
import { type SourceShape, sourceKeys } from "./source-keys.ts";

const sourceIdLengthMax = 32;
const binlogNamePattern = /^.+\.\d+$/;

/** Throws a CodedError for whatever is wrong with the text. `readFile` is for TLS paths: only dmctl gives it. */
export function parseSource(yaml: string, options: { readonly file?: string; readonly readFile?: FileReader } = {}): SourceConfig {
  const shape = readShape(sourceKeys.schema, yaml, options.file ?? "source.yaml", "decode source config failed");
  return inFile(yaml, options.file, () => {
    const source = sourceOfShape(shape, options.readFile);
    for (const [index, rule] of source.filters.entries()) checkEventFilter(rule, `filters[${index}]`);
    return source;
  });
}

export function sourceOfShape(shape: SourceShape, readFile?: FileReader): SourceConfig {
  const { from, ...source } = sourceKeys.read(shape, "");
  const id = source.sourceId;
  if (id === "") throw dmErrors.sourceIdMissing([]);
  at("source-id", () => {
    if (id.length > sourceIdLengthMax) throw dmErrors.sourceIdLong([id]);
  });
  at("relay-binlog-name", () => {
    const name = source.relayBinlogName;
    if (name !== "" && !binlogNamePattern.test(name)) throw dmErrors.relayBinlogName([name]);
  });
  if (from === undefined || from.host === "") throw dmErrors.configYaml([`source ${id}: from.host: is required`]);
  const { "backoff-max": max, "backoff-min": min } = shape.checker;
  if (source.checker.backoffMaxMs < source.checker.backoffMinMs) throw dmErrors.checkerBackoff([max, min]);
  return { ...source, from: endpointFromShape(from, "from", readFile) };
}

export function sourceToShape(source: SourceConfig, options: PrintOptions = {}): SourceShape {
  const shape = sourceKeys.write({ ...source, from: endpointToShape(source.from, options) });
  return options.mask === true ? maskSecrets(shape) : shape;
}

/** Prints the file. With `mask`, secrets are replaced by asterisks. */
export function sourceToYaml(source: SourceConfig, options: PrintOptions = {}): string {
  return stringify(sourceToShape(source, options), { singleQuote: true, lineWidth: 0, indentSeq: false });
}
