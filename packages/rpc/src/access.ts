/**
 * Who may call a server. This one rule holds for every port that `createServer` opens.
 *
 *   with a CA:      callers that show a certificate which it signed, also on loopback
 *   without a CA:   callers on this machine, or all of them if the network is declared trusted
 *   in transition:  both of these, so that a cluster can switch TLS on or off one member at a time
 *   anyone else:    only harmless reads, with or without TLS
 */
import { X509Certificate } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { type CodedError, type Peer, type TlsFilePaths, type TlsFiles } from "@skein/base";
import { rpcErrors } from "./errors.ts";

export interface ServerTls extends TlsFiles {
  readonly transition?: TlsFilePaths["transition"];
}

export interface AccessOptions {
  readonly tls?: ServerTls | undefined;
  /** With a CA: the common names that callers' certificates may have, even for harmless reads. Empty: any. */
  readonly allowedCommonNames?: readonly string[] | undefined;
  /** Without a CA: callers on other machines need no credential either. */
  readonly isTrustedNetwork?: boolean | undefined;
  /** The URLs or `host:port` under which this server is advertised, for the check of `Host`. */
  readonly addresses?: readonly string[];
  /** Further paths that anyone may GET. They must show no data and no secret. */
  readonly isPublicPath?: (path: string) => boolean;
}

/** What the caller on one connection may do. Each refusal is null if it may. */
export interface Caller {
  /** Of all but the harmless reads. */
  readonly refusal: CodedError | null;
  refusalOfMethod(path: string): CodedError | null;
  refusalOfRequest(request: Request): CodedError | null;
}

type Request = Pick<IncomingMessage, "method" | "url" | "headers">;

const publicPaths = new Set(["/health", "/metrics", "/ready", "/status", "/version", "/grpc.health.v1.Health/Check"]);

/** What a server uses for its own calls to other members. */
export function outgoingTls(tls: ServerTls | undefined): TlsFiles | undefined {
  return tls?.transition === "allow" ? undefined : tls;
}

export function requiresCertificate(tls: ServerTls | undefined): boolean {
  return tls?.ca !== undefined && (tls.transition ?? "off") === "off";
}

export function accessRule(options: AccessOptions): (peer: Peer) => Caller {
  const isOwnHost = hostCheck(options);
  const isPublic = (path: string) =>
    !(requiresCertificate(options.tls) && options.allowedCommonNames?.length) &&
    (publicPaths.has(path) || options.isPublicPath?.(path) === true);
  return (peer) => {
    const refusal = refusalOf(options, peer);
    return {
      refusal,
      refusalOfMethod: (path) => (refusal === null || isPublic(path) ? null : refusal),
      refusalOfRequest: ({ method, url = "", headers }) => {
        const isRead = method === "GET" || method === "HEAD";
        if (isRead && isPublic(url.split("?", 1)[0] ?? "")) return null;
        if (refusal !== null) return refusal;
        if (headers.host !== undefined && !isOwnHost(headers.host)) return rpcErrors.otherHost([headers.host]);
        return !isRead && isCrossOrigin(headers) ? rpcErrors.otherOrigin([]) : null;
      },
    };
  };
}

function refusalOf({ tls, allowedCommonNames = [], isTrustedNetwork }: AccessOptions, peer: Peer): CodedError | null {
  if (!requiresCertificate(tls) && (peer.isLocal || isTrustedNetwork === true)) return null;
  if (tls?.ca === undefined) return rpcErrors.remoteCaller([peer.address]);
  if (peer.commonNames === null) return rpcErrors.certificateRequired(["the caller has shown none"]);
  if (allowedCommonNames.length === 0 || peer.commonNames.some((name) => allowedCommonNames.includes(name))) return null;
  return rpcErrors.certificateRequired([`the common name ${JSON.stringify(peer.commonNames.join(","))} is not allowed`]);
}

/**
 * Stops DNS rebinding, where a web page reaches a server through the browser of a trusted user, under a name that the page's owner
 * controls. Nobody can register an IP address or a name without a dot.
 */
function hostCheck({ tls, addresses = [] }: AccessOptions): (host: string) => boolean {
  const advertised = new Set(addresses.map(hostnameOf));
  const certificate = tls?.cert === undefined ? null : new X509Certificate(tls.cert);
  return (host) => {
    const name = hostnameOf(host);
    if (name === null) return false;
    return /^([\d.]+|[^.]+)$/.test(name) || advertised.has(name) || certificate?.checkHost(name) !== undefined;
  };
}

function hostnameOf(address: string): string | null {
  return URL.parse(address.includes("://") ? address : `http://${address}`)?.hostname ?? null;
}

/** Browsers send Origin with every change, and Sec-Fetch-Site only over HTTPS or to localhost. Other clients send neither. */
function isCrossOrigin(headers: Request["headers"]): boolean {
  const site = headers["sec-fetch-site"];
  if (site !== undefined) return site !== "same-origin" && site !== "none";
  return headers.origin !== undefined && URL.parse(headers.origin)?.host !== (headers.host ?? "");
}
