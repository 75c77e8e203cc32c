/** The placement driver's HTTP interface, and the answers that several views read. */
import { requestsTo } from "../request.ts";

export const api = requestsTo("../pd/api/v1");

export interface Store {
  readonly store: {
    readonly id: number;
    readonly address: string;
    readonly state_name: string;
    readonly labels?: readonly { readonly key: string; readonly value: string }[];
  };
  readonly status: { readonly capacity: string; readonly available: string; readonly leader_count: number; readonly region_count: number };
}

export interface RecoveryPoint {
  readonly entries: number;
  readonly seconds: number;
  readonly partial: boolean;
}

export interface DrStatus {
  readonly state: string;
  readonly since: string;
  readonly label_key: string;
  readonly primary: string;
  readonly dr: string;
  readonly acid_consistent: boolean;
  readonly recovery_point: RecoveryPoint;
  readonly reason: string;
  readonly next: string;
  readonly warnings: readonly string[];
  readonly stores: readonly { readonly health: string }[];
  readonly failures: readonly { readonly of: string; readonly writes: string; readonly may_lose_data: boolean }[];
}
