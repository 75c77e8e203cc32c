/**
 * Skein's own service for DR Auto-Sync. A store calls it several times a second, which would be too often for the store heartbeat
 * and its statistics. It reports the order that it follows and receives the current one.
 */
import { bool, embed, many, message, names, service, u64, unary } from "@skein/rpc";
import { RequestHeader, ResponseHeader } from "./pdpb.ts";

/** `catch_up`, `enforce` and `verify` are the three steps of the state `sync_recover`. */
export const phases = ["majority", "catch_up", "enforce", "verify", "sync", "async_wait", "async"] as const;
export type Phase = (typeof phases)[number];

export type Order = {
  readonly phase: Phase | "unrecognized";
  readonly state_id: number;
  readonly primary_stores: readonly number[];
  readonly dr_stores: readonly number[];
  /** No Raft messages are exchanged with these stores. */
  readonly paused_stores: readonly number[];
};
export const Order = message<Order>("skein.dr.Order", {
  phase: names(1, phases),
  state_id: u64(2),
  primary_stores: many(u64(3)),
  dr_stores: many(u64(4)),
  paused_stores: many(u64(5)),
});
/** For this long after asking for an order, a store may rely on not being paused in `async` without its knowledge. */
export const orderLeaseMs = 1000;
export const majorityOrder: Order = { phase: "majority", state_id: 0, primary_stores: [], dr_stores: [], paused_stores: [] };

/** Committed log entries that no voter in the DR centre has acknowledged. */
export type Lag = {
  /** 0 in a sum. */
  readonly region_id: number;
  readonly entries: number;
  readonly bytes: number;
  /** The age of the oldest of these entries. */
  readonly age_ms: number;
  /** More may be missing, from before the store began to count. */
  readonly is_partial: boolean;
};
export const Lag = message<Lag>("skein.dr.Lag", {
  region_id: u64(1),
  entries: u64(2),
  bytes: u64(3),
  age_ms: u64(4),
  is_partial: bool(5),
});

export function sumOfLags(lags: readonly Lag[]): Lag {
  const sum = { region_id: 0, entries: 0, bytes: 0, age_ms: 0, is_partial: false };
  for (const lag of lags) {
    sum.entries += lag.entries;
    sum.bytes += lag.bytes;
    sum.age_ms = Math.max(sum.age_ms, lag.age_ms);
    sum.is_partial ||= lag.is_partial;
  }
  return sum;
}

/** The lag of the regions that a store leads. */
export type StoreLag = {
  readonly regions_measured: number;
  readonly regions_behind: number;
  readonly total: Lag | null;
  /** The regions that are furthest behind. */
  readonly regions: readonly Lag[];
};
export const StoreLag = message<StoreLag>("skein.dr.StoreLag", {
  regions_measured: u64(1),
  regions_behind: u64(2),
  total: embed(3, Lag),
  regions: many(embed(4, Lag)),
});

export type Report = {
  readonly store_id: number;
  /** Every replica of the store follows the order with this id. */
  readonly state_id: number;
  /** The longest time for which a leader here has waited for the other centre, with an entry that a majority has. */
  readonly stalled_ms: number;
  /** Null if not measured again since the previous report. */
  readonly lag: StoreLag | null;
};

export type ExchangeRequest = Report & { readonly header: RequestHeader | null };
export const ExchangeRequest = message<ExchangeRequest>("skein.dr.ExchangeRequest", {
  header: embed(1, RequestHeader),
  store_id: u64(2),
  state_id: u64(3),
  lag: embed(4, StoreLag),
  stalled_ms: u64(5),
});

export type ExchangeResponse = { readonly header: ResponseHeader | null; readonly order: Order | null };
export const ExchangeResponse = message<ExchangeResponse>("skein.dr.ExchangeResponse", {
  header: embed(1, ResponseHeader),
  order: embed(2, Order),
});

export const replication = service("skein.dr.Replication", { Exchange: unary(ExchangeRequest, ExchangeResponse) });
