/** A source as the OpenAPI has it ⇄ source.yaml. */
import { checkShape } from "@skein/base";
import { type DatabaseShape, databaseKeys } from "../config/rule-keys.ts";
import { type SourceShape, sourceKeys } from "../config/source-keys.ts";
import { parseSource, sourceOfShape, sourceToShape, sourceToYaml } from "../config/source-yaml.ts";
import { changeKeys, showKeys } from "./api-keys.ts";
import { type ApiSecurity, shownSecurity, withKeptSecrets, withSecurity } from "./security-conversion.ts";

export interface ApiSource {
  readonly source_name: string;
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password?: string | null;
  readonly enable_gtid: boolean;
  readonly enable: boolean;
  readonly flavor?: string;
  readonly security?: ApiSecurity | null;
  readonly purge?: Readonly<Record<string, number | null>>;
  readonly relay_config?: Readonly<Record<string, unknown>>;
}

/** Builds source.yaml from a request. `stored` supplies omitted secrets and the keys that the OpenAPI does not expose. */
export function sourceYaml(source: ApiSource, stored?: string): string {
  const shape = stored === undefined ? checkShape(sourceKeys.schema, { from: {} }, "source") : sourceToShape(parseSource(stored));
  const seen = stored === undefined ? null : shownSource(shape);
  const given = seen === null ? source : withKeptSecrets(source, seen);
  const from = withSecurity(changeKeys(databaseKeys.keys, shape.from as DatabaseShape, given, seen), given.security);
  return sourceToYaml(sourceOfShape({ ...changeKeys(sourceKeys.keys, shape, given, seen), from }));
}

/** With its secrets. */
export const sourceFromYaml = (yaml: string): ApiSource => shownSource(sourceToShape(parseSource(yaml)));

function shownSource(shape: SourceShape): ApiSource {
  const source: Record<string, unknown> = {};
  showKeys(databaseKeys.keys, shape.from ?? {}, source);
  showKeys(sourceKeys.keys, shape, source);
  const { session: _, ...shown } = source; // no field of the OpenAPI: it stays as it is
  return { ...(shown as unknown as ApiSource), security: shownSecurity(shape.from?.security) };
}
