/** Every task and every source survives every round trip: printed and read, stored and opened, shown by the OpenAPI and sent back. */
import { Secret } from "@skein/base";
import { seeds } from "@skein/sim";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { stringify } from "yaml";
import { withoutSecrets } from "../openapi/security-conversion.ts";
import { sourceFromYaml, sourceYaml } from "../openapi/source-conversion.ts";
import { shownTask, taskFromYaml, taskYaml } from "../openapi/task-conversion.ts";
import { isIdle, type Keys } from "./keys.ts";
import { parseSource, sourceToYaml } from "./source-yaml.ts";
import { sourceFromToml, sourceToToml, subtaskFromToml, subtaskToToml } from "./stored.ts";
import type { SubtaskConfig } from "./subtask-config.ts";
import { commonKeys, metaKeys } from "./task-keys.ts";
import { makeSubtasks, parseTask, taskToYaml } from "./task-yaml.ts";
import { checkerKeys, dumperKeys, loaderKeys, syncerKeys, validatorKeys } from "./unit-keys.ts";

const word = fc.constantFrom("shop", "订单", "2024", "012", "no", "it's", "a b", "x: y", "~^a_\\d+$", "t_*", "s?", "[a-c]1");
const texts = fc.array(word, { maxLength: 3 });
const duration = fc.constantFrom("1s", "90s", "5m", "1h", "1.5s", "300ms");
/** Keys with a special syntax, or with values that this build refuses. */
const special: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
  "chunk-filesize": fc.constantFrom("64", "32M", "1GiB"),
  "extra-args": fc.constantFrom("", "--consistency none", "--rows 5 --consistency=flush"),
  "import-mode": fc.constant("logical"),
  "safe-mode-duration": fc.constantFrom("", "30s", "2m"),
  "disk-quota-physical": fc.nat(9_000),
  "shard-mode": fc.constantFrom("", "pessimistic"),
  "strict-optimistic-shard-mode": fc.constant(false),
  timezone: fc.constantFrom("", "+08:00", "Asia/Shanghai"),
  accept: fc.constantFrom([], ["26113"], ["26107:shop.item", "26177"]),
  "ignore-checking-items": fc.constantFrom([], ["version"], ["dump_privilege", "all"]),
  "shadow-table-rules": fc.constantFrom([], ["^_(.+)_s$"]),
  "trash-table-rules": fc.constantFrom([], ["^_(.+)_t$"]),
  "backoff-factor": fc.constantFrom(1.5, 3),
  "backoff-max": fc.constant("10m"),
  "backoff-min": duration.filter((text) => text !== "1h"),
};

/** Some of the keys, each with some value of its kind. */
function blockOf(keys: Keys, fixed: Readonly<Record<string, fc.Arbitrary<unknown>>> = {}): fc.Arbitrary<Record<string, unknown>> {
  const model: Record<string, fc.Arbitrary<unknown>> = {};
  for (const key of Object.values(keys)) {
    if (isIdle(key)) continue;
    const { type, minimum = 0 } = key.schema as { readonly type?: string; readonly minimum?: number };
    const isDuration = /^\d+[smh]$/.test(String((key.schema as { readonly default?: unknown }).default));
    const usual = isDuration
      ? duration
      : { boolean: fc.boolean(), integer: fc.integer({ min: minimum, max: 1_000 }), array: texts }[type ?? ""];
    model[key.name] = fixed[key.name] ?? special[key.name] ?? (key.words === undefined ? (usual ?? word) : fc.constantFrom(...key.words));
  }
  return fc.record(model, { requiredKeys: Object.keys(fixed) });
}

const pattern = { "schema-pattern": word, "table-pattern": fc.option(word, { nil: "" }) };
const filter = fc.record({
  ...pattern,
  events: fc.subarray(["insert", "all ddl", "drop table"]),
  "sql-pattern": fc.subarray(["^DROP\\s+PROCEDURE", "x"]),
  action: fc.constantFrom("Do", "Ignore", "Error"),
});
const extraction = (name: string) => fc.option(fc.record({ [name]: fc.constant("_(.*)"), "target-column": word }), { nil: undefined });
const route = fc.record({
  ...pattern,
  "target-schema": word,
  "target-table": fc.option(word, { nil: "" }),
  "extract-table": extraction("table-regexp"),
  "extract-source": extraction("source-regexp"),
});
const tables = fc.array(fc.record({ "db-name": word, "tbl-name": fc.option(word, { nil: "" }) }), { maxLength: 2 });
const allowList = fc.record({ "do-dbs": texts, "ignore-dbs": texts, "do-tables": tables, "ignore-tables": tables });
const expression = fc.record({ schema: word, table: word, "insert-value-expr": fc.constantFrom("a > 1", "b = 'x'") });
const security = fc.option(fc.record({ "ssl-ca-base64": fc.constant("Y2E="), "ssl-key-base64": fc.constant("a2V5") }), { nil: undefined });
const server = fc.record({
  host: fc.constantFrom("db1", "10.0.0.1"),
  port: fc.integer({ min: 1, max: 65_535 }),
  user: word,
  password: word,
  session: fc.dictionary(fc.constantFrom("wait_timeout", "sql_mode"), word),
  security,
});
/** Two at most, and often the same one twice. */
const few = <T>(one: fc.Arbitrary<T>) =>
  fc.oneof(
    fc.array(one, { maxLength: 2 }),
    one.map((each) => [each, each]),
  );
const instance = fc.record({
  route: few(route),
  filter: few(filter),
  expression: few(expression),
  list: fc.option(allowList, { nil: undefined }),
  meta: fc.option(blockOf(metaKeys.keys, { "binlog-name": fc.constant("bin.000001") }), { nil: undefined }),
  mydumper: fc.option(blockOf(dumperKeys.keys), { nil: undefined }),
  loader: fc.option(blockOf(loaderKeys.keys), { nil: undefined }),
  syncer: fc.option(blockOf(syncerKeys.keys), { nil: undefined }),
  validator: fc.option(blockOf(validatorKeys.keys, { mode: fc.constant("none") }), { nil: undefined }),
});

const task = fc
  .record({
    top: blockOf(commonKeys),
    mode: fc.constantFrom("all", "full", "incremental", "dump", "load", "load&sync"),
    target: server,
    instances: fc.array(instance, { minLength: 1, maxLength: 2 }),
    isAsync: fc.boolean(),
  })
  .map(({ top, mode, target, instances, isAsync }) => {
    const named = (kind: "route" | "filter" | "expression") =>
      Object.fromEntries(instances.flatMap((each, at) => each[kind].map((block, index) => [`${kind} ${at} ${index}`, block])));
    const names = (kind: "route" | "filter" | "expression", at: number) =>
      instances[at]?.[kind].map((_, index) => `${kind} ${at} ${index}`);
    const one = (kind: "list" | "validator") =>
      Object.fromEntries(instances.flatMap((each, at) => (each[kind] === undefined ? [] : [[`${kind} ${at}`, each[kind]]])));
    return stringify({
      ...top,
      name: "t1",
      "task-mode": mode,
      "target-database": target,
      "mysql-instances": instances.map((each, at) => ({
        "source-id": `s-${at}`,
        meta: each.meta,
        "route-rules": names("route", at),
        "filter-rules": names("filter", at),
        "expression-filters": names("expression", at),
        "block-allow-list": each.list === undefined ? "" : `list ${at}`,
        mydumper: each.mydumper,
        loader: each.loader,
        syncer: each.syncer,
        "validator-config-name": each.validator === undefined ? "" : `validator ${at}`,
      })),
      routes: named("route"),
      filters: named("filter"),
      "expression-filter": named("expression"),
      "block-allow-list": one("list"),
      validators: one("validator"),
      experimental: { "async-checkpoint-flush": isAsync },
    });
  });

const source = fc
  .record({
    from: server,
    checker: blockOf(checkerKeys.keys),
    filters: fc.array(filter, { maxLength: 2 }),
    purge: fc.record({ interval: fc.nat(100), expires: fc.nat(9), "remain-space": fc.nat(99) }),
    flags: fc.record({ enable: fc.boolean(), "enable-gtid": fc.boolean(), "case-sensitive": fc.boolean() }),
    "server-id": fc.nat(),
  })
  .map(({ flags, ...rest }) => stringify({ "source-id": "s-0", ...flags, ...rest }));

/** Secrets compare by what they hold; row filters get numbered names when a file is printed. */
const plain = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (key, each: unknown) =>
      each instanceof Secret
        ? each.reveal()
        : key === "expressionFilters"
          ? (each as { name: string }[]).map((rule) => ({ ...rule, name: "" }))
          : each,
    ),
  );
const all = seeds({ fixed: 1, fresh: 0.2 });
const sent = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T;

test.each(all)("tasks, seed %i", async (seed) => {
  await fc.assert(
    fc.property(task, source, (yaml, first) => {
      const sources = new Map([parseSource(first), parseSource("{source-id: s-1, from: {host: h}}")].map((each) => [each.sourceId, each]));
      const open = (text: string) => makeSubtasks(parseTask(text), sources);
      const subtasks = open(yaml);
      const same = (others: readonly SubtaskConfig[]) => expect(plain(others)).toEqual(plain(subtasks));
      same(subtasks.map((each) => subtaskFromToml(subtaskToToml(each), sources.get(each.sourceId) ?? null)));
      const printed = taskToYaml(subtasks);
      same(open(printed));

      // GET, then PUT of the same body, including from a client that drops unknown fields.
      const body = sent(shownTask(taskFromYaml(printed)));
      expect(JSON.stringify(body)).not.toContain("a2V5");
      same(open(taskYaml(body, printed)));
      const { task_config_file: _, ...known } = body;
      same(open(taskYaml(known, printed)));
      // Converted to the OpenAPI's form and back, as for another cluster.
      same(open(taskYaml(sent(taskFromYaml(printed)))));
    }),
    { seed, numRuns: 15 },
  );
});

test.each(all)("sources, seed %i", async (seed) => {
  await fc.assert(
    fc.property(source, (yaml) => {
      const config = parseSource(yaml);
      const same = (other: unknown) => expect(plain(other)).toEqual(plain(config));
      same(sourceFromToml(sourceToToml(config)));
      const printed = sourceToYaml(config);
      same(parseSource(printed));
      same(parseSource(sourceYaml(sent(withoutSecrets(sourceFromYaml(printed))), printed)));
    }),
    { seed, numRuns: 15 },
  );
});
