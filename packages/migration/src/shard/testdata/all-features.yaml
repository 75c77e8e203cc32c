# A task file for TiDB DM that uses all its features at once. The test fills in only the target.
name: m
task-mode: all
shard-mode: pessimistic
meta-schema: dm_meta
timezone: "+00:00"
case-sensitive: false
online-ddl: true
shadow-table-rules: ["^_(.+)_(?:new|gho)$"]
trash-table-rules: ["^_(.+)_(?:ghc|del|old)$"]
clean-dump-file: true
collation_compatible: loose
ignore-checking-items: ["version"]

target-database: TARGET

routes:
  orders:
    schema-pattern: "shop*"
    table-pattern: "t*"
    target-schema: merged
    target-table: t
    extract-table: {table-regexp: "t(.*)", target-column: shard_no}
    extract-schema: {schema-regexp: "(.*)", target-column: schema_name}
    extract-source: {source-regexp: "(.*)", target-column: source_name}
  schemas:
    schema-pattern: "shop*"
    target-schema: merged

filters:
  keep-rows:
    schema-pattern: "shop*"
    table-pattern: "t*"
    events: ["truncate table", "drop table"]
    action: Ignore
  no-comments:
    schema-pattern: "shop*"
    sql-pattern: ["ALTER\\s+TABLE[\\s\\S]*COMMENT"]
    action: Ignore

expression-filter:
  no-tests:
    schema: shop
    table: t1
    insert-value-expr: "v < 0"

block-allow-list:
  shops:
    do-dbs: ["~^shop.*", "marks"]
    ignore-tables:
      - {db-name: shop, tbl-name: secret}

mydumpers:
  global: {threads: 4, chunk-filesize: 64, extra-args: "--consistency auto"}
loaders:
  global: {pool-size: 16, dir: ./dumped_data, import-mode: logical, on-duplicate-logical: replace}
syncers:
  global: {worker-count: 16, batch: 100, safe-mode: false, safe-mode-duration: 60s, compact: true, multiple-rows: true}
validators:
  global: {mode: full, worker-count: 4, row-error-delay: 30m}

mysql-instances:
  - source-id: a
    route-rules: [orders, schemas]
    filter-rules: [keep-rows, no-comments]
    expression-filters: [no-tests]
    block-allow-list: shops
    mydumper-config-name: global
    loader-config-name: global
    syncer-config-name: global
    validator-config-name: global
  - source-id: b
    route-rules: [orders, schemas]
    filter-rules: [keep-rows, no-comments]
    block-allow-list: shops
    mydumper-thread: 4
    loader-thread: 16
    syncer-thread: 16
