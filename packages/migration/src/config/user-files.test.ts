/** Files as operators write them. */
import { describe, expect, test } from "vitest";
import { admitTask } from "./admit-task.ts";
import { parseSource } from "./source-yaml.ts";
import type { SubtaskConfig } from "./subtask-config.ts";
import { parseTask } from "./task-yaml.ts";

const sources = new Map(["s-1", "s-2"].map((id) => [id, parseSource(`{source-id: ${id}, from: {host: h}}`)]));
const task = (more: string, instance = "") =>
  `name: pay\ntask-mode: all\ntarget-database: {host: h, port: 4000}\nmysql-instances:\n  - {source-id: s-1${instance}}\n${more}`;
const admit = (yaml: string): SubtaskConfig =>
  admitTask(yaml, sources, { decrypt: (text) => text, file: "pay.yaml" }).ready[0] as SubtaskConfig;

describe("source.yaml", () => {
  const from = (yaml: string) => parseSource(`source-id: 01\nfrom: {host: h, user: 0012, password: ${yaml}}`).from;

  test.each(["012345", "2718281828459045235", "1.10", "1e5", "0x12", "yes", "2024-01-02", "~x"])(
    "the password %s stays as typed",
    (text) => {
      expect(from(text).password.reveal()).toBe(text);
    },
  );

  test("ids and accounts of digits are texts, booleans have many words, and words any case", () => {
    const source = parseSource(
      "source-id: 007\nenable-gtid: Yes\nenable: off\nflavor: MariaDB\nfrom: {host: h, user: 12, session: {a: 010}}",
    );
    expect(source).toMatchObject({
      sourceId: "007",
      enableGtid: true,
      enable: false,
      flavor: "mariadb",
      from: { user: "12", session: { a: "010" } },
    });
  });

  test("errors include the line number", () => {
    const read = () => parseSource("source-id: a\nfrom: {host: h}\nrelay-binlog-name: x", { file: "s.yaml" });
    expect(read).toThrow("binlog filename x is invalid, RawCause: s.yaml:3: relay-binlog-name");
  });

  test("0 selects the default where it has no other meaning", () => {
    const { checker, from: server } = parseSource(
      "source-id: a\nfrom: {host: h, port: 0}\nchecker: {backoff-max: 0, check-interval: 0s, backoff-factor: 0}",
    );
    expect([checker.backoffMaxMs, checker.checkIntervalMs, checker.backoffFactor, server.port]).toEqual([300_000, 5_000, 2, 3306]);
  });
});

describe("task.yaml", () => {
  test("names of digits are texts", () => {
    const yaml = task(
      "block-allow-list: {2024: {do-dbs: [shop, 2024], ignore-tables: [{db-name: 010, tbl-name: 1e3}]}}",
      ", block-allow-list: 2024",
    );
    expect(admit(yaml.replace("name: pay", "name: 0815"))).toMatchObject({
      name: "0815",
      blockAllowList: { doDbs: ["shop", "2024"], ignoreTables: [{ schema: "010", table: "1e3" }] },
    });
  });

  test("a list that no instance names is reported when a source has none", () => {
    const lists = "block-allow-list: {shop: {do-dbs: [shop]}, other: {do-dbs: [b]}}";
    expect(parseTask(task(lists)).warnings).toEqual([
      "no instance names `block-allow-list` shop, other, and s-1 has none: all its tables are migrated",
    ]);
    expect(parseTask(task(lists, ", block-allow-list: shop")).warnings).toEqual([]);
  });

  test("a list under the old key is reported if another takes its place", () => {
    const lists = "block-allow-list: {shop: {do-dbs: [shop]}}\nblack-white-list: {old: {do-dbs: [b]}}";
    expect(parseTask(task(lists, ", block-allow-list: shop, black-white-list: old")).warnings).toEqual([
      "s-1 names `block-allow-list` shop, so its `black-white-list` old is ignored; make one list of both",
    ]);
    expect(parseTask(task(lists, ", black-white-list: old")).warnings).toEqual([]);
    expect(parseTask(task(lists.replace("old", "shop"), ", black-white-list: shop")).warnings).toEqual([
      "`black-white-list` shop is ignored, since a `block-allow-list` has the same name; make one list of both",
    ]);
  });

  test("a filter that names no events is reported", () => {
    const warningsOf = (keys: string) =>
      parseTask(task(`filters: {f: {schema-pattern: shop, action: Ignore${keys}}}`, ", filter-rules: [f]")).warnings;
    expect(warningsOf("")).toEqual(["filter f has neither `events` nor `sql-pattern`, so it has no effect"]);
    for (const keys of [", events: [delete]", ", sql-pattern: [^DROP]"]) expect(warningsOf(keys)).toEqual([]);
  });

  test.each(["do-tables", "ignore-tables"])("an entry of %s needs a database", (key) => {
    const lists = `block-allow-list:\n  b:\n    ${key}:\n      - {db-name: shop}\n      - {tbl-name: orders}`;
    expect(() => admit(task(lists, ", block-allow-list: b"))).toThrow(/`db-name` is required.*pay.yaml:10: /);
  });

  test("an extraction needs a group", () => {
    const routes = "routes: {r: {schema-pattern: a, target-schema: b, extract-table: {table-regexp: 't_.*', target-column: c}}}";
    expect(() => admit(task(routes, ", route-rules: [r]"))).toThrow(/routes.r.extract-table: "t_\.\*" has no group/);
  });

  test("instances may be merged", () => {
    const yaml = task("  - <<: *one\n    source-id: s-2\nroutes: {r: {schema-pattern: a, target-schema: b}}", ", route-rules: [r]").replace(
      "- {",
      "- &one {",
    );
    const { ready } = admitTask(yaml, sources, { decrypt: (text) => text });
    expect(ready.map(({ sourceId, routes }) => [sourceId, routes.length])).toEqual([
      ["s-1", 1],
      ["s-2", 1],
    ]);
  });

  test.each([
    ["mydumper: {threads: 0}", { dumper: { threads: 4 } }],
    ["loader: {pool-size: 0}", { loader: { poolSize: 16 } }],
    [
      "syncer: {worker-count: 0, batch: 0, queue-size: 0, checkpoint-flush-interval: 0}",
      { syncer: { workerCount: 16, batch: 100, queueSize: 1024, checkpointFlushIntervalMs: 30_000, safeModeDurationMs: 60_000 } },
    ],
    ["syncer: {safe-mode-duration: 0}", { syncer: { safeModeDurationMs: 0 } }],
    ["loader: {import-mode: Logical, on-duplicate-logical: Replace}", { loader: { importMode: "logical", onDuplicateLogical: "replace" } }],
    ["loader: {import-mode: SQL, on-duplicate: IGNORE}", { loader: { importMode: "logical", onDuplicateLogical: "ignore" } }],
    [
      "loader: {checksum-physical: OFF, analyze: Required, disk-quota-physical: 10GB}",
      { loader: { physical: { checksum: "off", analyze: "required", diskQuota: 10 * 2 ** 30 } } },
    ],
  ])("%s", (block, expected) => {
    expect(admit(task("", `, ${block}`))).toMatchObject(expected);
  });

  test("a block may stand under its name and, the same, in the instance", () => {
    const yaml = task("syncers: {sync-01: {batch: 7}}", ", syncer-config-name: sync-01, syncer: {batch: 7}");
    expect(admit(yaml).syncer.batch).toBe(7);
    expect(() => admit(yaml.replace("batch: 7", "batch: 8"))).toThrow("code=20017:");
  });

  test("words of the task itself have any case, too", () => {
    const yaml = task("collation_compatible: Strict\nonline-ddl-scheme: GH-OST\nonline-ddl: off\nignore-checking-items: [Version]");
    expect(admit(yaml.replace("task-mode: all", "task-mode: All"))).toMatchObject({
      mode: "all",
      collationCompatible: "strict",
      onlineDdl: true,
      ignoreCheckingItems: ["version"],
    });
  });

  test.each([
    ["shard-mode: hopeful", "code=20033:", "pay.yaml:6: shard-mode"],
    ["timezone: SYSTEM", "code=20008:", "pay.yaml:6: timezone"],
    ["filters: {f: {events: [insert]}}", "code=20038:", "pay.yaml:6: filters.f"],
    ["shadow-table-rules: ['^a$']", "code=20048:", "pay.yaml:6: shadow-table-rules"],
    ["metaschema: x", "code=20003:", "pay.yaml:6: metaschema: unknown key; do you mean `meta-schema`?"],
    ["online-ddl: maybe", "code=20003:", 'pay.yaml:6: online-ddl: "maybe" is neither true nor false'],
  ])("%s is refused by check-task and start-task alike, with its place", (line, code, place) => {
    expect(() => admit(task(line))).toThrow(code);
    expect(() => admit(task(line))).toThrow(place);
  });

  test("a missing key is reported with the file name and no line", () => {
    expect(() => admit("task-mode: all")).toThrow("must specify a unique task name, RawCause: pay.yaml, Workaround");
  });

  test("errors name inline blocks too", () => {
    expect(() => admit(task("", ", syncer: {safe-mode-duration: 60}"))).toThrow(
      `safe-mode-duration '60' is invalid: "60" has no unit; write "60ms" or "60s", RawCause: pay.yaml:5: mysql-instances[0].syncer.safe-mode-duration`,
    );
  });

  test("without a file's name the messages are those that scripts know", () => {
    expect(() => parseTask(task("timezone: SYSTEM"))).toThrow(/not supported, Workaround/);
  });
});
