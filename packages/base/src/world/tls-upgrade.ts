import type { Duplex } from "node:stream";
import { createSecureContext, TLSSocket } from "node:tls";

/** Switches an accepted connection to TLS. A failed handshake is an error of the returned stream. */
export type TlsUpgrade = (connection: Duplex) => TLSSocket;

export interface TlsUpgradeOptions {
  readonly cert: string;
  readonly key: string;
  /** A client need not show a certificate, but one that it shows must be from this authority. */
  readonly ca?: string | undefined;
  readonly minVersion?: "TLSv1.2" | "TLSv1.3" | undefined;
}

/** Node sets `authorized` only for the sockets of its own TLS server, and does so from this. */
interface VerifyingSocket {
  readonly ssl: { verifyError(): Error | null };
}

/** For protocols that start in plain text. Throws if the certificate and key are invalid or do not match. */
export function createTlsUpgrade(options: TlsUpgradeOptions): TlsUpgrade {
  const requestCert = options.ca !== undefined;
  // Without a context for its sessions, OpenSSL fails a client that resumes one when certificates are requested.
  const secureContext = createSecureContext({ ...options, sessionIdContext: "skein" });
  return (connection) => {
    const socket = new TLSSocket(connection, { isServer: true, secureContext, requestCert, rejectUnauthorized: false });
    return socket.once("secure", () => {
      const failure = socket.getPeerX509Certificate() && (socket as unknown as VerifyingSocket).ssl.verifyError();
      if (failure) socket.destroy(failure);
    });
  };
}
