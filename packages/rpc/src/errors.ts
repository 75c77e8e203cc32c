import { define } from "@skein/base";

/** gRPC's status codes by number; a call that the network cut is `unavailable`. */
export const rpcStatusNames = [
  "ok",
  "cancelled",
  "unknown",
  "invalid_argument",
  "deadline_exceeded",
  "not_found",
  "already_exists",
  "permission_denied",
  "resource_exhausted",
  "failed_precondition",
  "aborted",
  "out_of_range",
  "unimplemented",
  "internal",
  "unavailable",
  "data_loss",
  "unauthenticated",
] as const;
/** gRPC's status of an answer, in lower case. */
export type RpcStatus = (typeof rpcStatusNames)[number];

/** A call that was answered with a status, or not at all. `text` is the other side's, without the status. */
export class RpcError extends Error {
  override readonly name = "RpcError";
  readonly status: RpcStatus;
  readonly text: string;
  constructor(status: RpcStatus, text: string, cause?: unknown) {
    // The form that standard TiKV clients print.
    super(`rpc error: code = ${goName(status)} desc = ${text}`, cause === undefined ? undefined : { cause });
    this.status = status;
    this.text = text;
  }
  /** gRPC's number of the status. */
  get code(): number {
    return rpcStatusNames.indexOf(this.status);
  }
}

/** Whether this is an `RpcError`, optionally with the given status. */
export function isRpcError(error: unknown, status?: RpcStatus): error is RpcError {
  return error instanceof RpcError && (status === undefined || error.status === status);
}

const noServer = /No connection established|ECONNREFUSED|ENOTFOUND|EHOSTUNREACH|Name resolution failed|not yet ready/i;

/** Whether the call certainly reached no server, and may be retried elsewhere. */
export function neverReached(error: RpcError): boolean {
  return error.status === "unavailable" && noServer.test(error.text);
}

/** `deadline_exceeded` → `DeadlineExceeded` */
function goName(status: RpcStatus): string {
  if (status === "ok") return "OK";
  if (status === "cancelled") return "Canceled";
  return status.replace(/(^|_)([a-z])/g, (_all, _mark, letter: string) => letter.toUpperCase());
}

const refusal = { class: "rpc", scope: "internal", level: "medium" } as const;

export const rpcErrors = {
  listenFailed: define({
    code: 62001,
    class: "rpc",
    scope: "internal",
    level: "high",
    message: (address: string) => `cannot listen on ${address}`,
    workaround: "Please check that the address belongs to this host and that no other process uses the port.",
  }),
  malformedMessage: define({
    code: 62002,
    class: "rpc",
    scope: "internal",
    level: "medium",
    message: (why: string) => `malformed message: ${why}`,
    workaround: "Please check that the other side runs a compatible version.",
  }),
  remoteCaller: define({
    ...refusal,
    code: 62003,
    message: (address: string) => `access denied: this server has no TLS, so it serves only its own machine, and the caller is ${address}`,
    workaround:
      "Give the cluster certificates (`skein certs`, or `tiup cluster tls NAME enable`). If everyone who can reach it is trusted, start its servers with --trusted-network.",
  }),
  certificateRequired: define({
    ...refusal,
    code: 62004,
    message: (why: string) => `access denied: a client certificate of the cluster's CA is required, and ${why}`,
    workaround:
      "Connect with TLS and the cluster's client certificate, whose name must be in `cert-allowed-cn` if that is set. For a web page, run `skein dashboard` or `tiup cluster dashboard`.",
  }),
  otherHost: define({
    ...refusal,
    code: 62005,
    message: (host: string) => `access denied: ${JSON.stringify(host)} is not a name of this server`,
    workaround: "Use its IP address, its advertised address or a name in its certificate. A proxy must send one of these as Host.",
  }),
  otherOrigin: define({
    ...refusal,
    code: 80903,
    message: () => "a page of another origin may not change this cluster",
    workaround: "Use /dashboard/ on this server. A proxy in front of it must use HTTPS, or pass on the Host header.",
  }),
};
