/** A task in the requests and responses of the OpenAPI. */
import type { ApiSecurity } from "./security-conversion.ts";

export interface ApiTask {
  readonly name: string;
  readonly task_mode: string;
  readonly shard_mode?: string;
  readonly strict_optimistic_shard_mode?: boolean | null;
  readonly meta_schema?: string;
  readonly timezone?: string;
  readonly enhance_online_schema_change: boolean;
  readonly on_duplicate: string;
  readonly target_config: {
    readonly host: string;
    readonly port: number;
    readonly user: string;
    readonly password: string;
    readonly security?: ApiSecurity | null;
    readonly session?: Readonly<Record<string, string>>;
  };
  readonly binlog_filter_rule?: Readonly<Record<string, BinlogFilterRule>>;
  readonly table_migrate_rule: readonly TableMigrateRule[];
  readonly source_config: {
    readonly full_migrate_conf?: Readonly<Record<string, unknown>>;
    readonly incr_migrate_conf?: Readonly<Record<string, unknown>>;
    readonly source_conf: readonly {
      readonly source_name: string;
      readonly binlog_name?: string;
      readonly binlog_pos?: number;
      readonly binlog_gtid?: string;
    }[];
  };
  readonly ignore_checking_items?: readonly string[];
  readonly accept?: readonly string[];
  /** The task as task.yaml, without secrets, where the other fields cannot say all of it. */
  readonly task_config_file?: string;
}

export interface BinlogFilterRule {
  readonly ignore_event?: readonly string[];
  readonly ignore_sql?: readonly string[];
}

export interface TableMigrateRule {
  readonly source: { readonly source_name: string; readonly schema: string; readonly table: string };
  readonly target?: { readonly schema?: string; readonly table?: string };
  readonly binlog_filter_rule?: readonly string[];
}
