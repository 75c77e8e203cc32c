import type { Duplex } from "node:stream";
import { createSecureContext, TLSSocket } from "node:tls";

/** Switches an accepted connection to TLS. A failed handshake is an error of the returned stream. */
export type TlsUpgrade = (connection: Duplex) => TLSSocket;

/** For protocols that start in plain text. Throws if the certificate and key are invalid or do not match. */
export function createTlsUpgrade(files: { readonly cert: string; readonly key: string }): TlsUpgrade {
  const secureContext = createSecureContext(files);
  return (connection) => new TLSSocket(connection, { isServer: true, secureContext });
}
