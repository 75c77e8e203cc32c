/** For libraries that open their own TLS connections, and always send a server name. */
import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";

export interface ServerName {
  /** Node refuses an IP address as a server name, so one gets a stand-in. */
  readonly sent: string;
  /** Checks the certificate against the real name. */
  readonly check: (sent: string, certificate: PeerCertificate) => Error | undefined;
}

export function serverNameOf(name: string): ServerName {
  return { sent: isIP(name) === 0 ? name : "address.invalid", check: (_sent, certificate) => checkServerIdentity(name, certificate) };
}
