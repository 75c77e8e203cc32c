/** A real listening socket. With TLS files it takes both kinds of client on one port, and reports what each has proved. */
import { BlockList, createServer, isIPv6, type Socket } from "node:net";
import { createServer as createTlsServer, TLSSocket } from "node:tls";
import type { Network, Peer, TlsFiles } from "./world.ts";

/** Detects a peer that vanished silently (power loss, a firewall dropping the connection) in about 20 s. */
export const deadPeers = { keepAlive: true, keepAliveInitialDelay: 10_000 } as const;

/** How long a client of a TLS port may take for its first byte, and again for its handshake. */
const handshakeMs = 10_000;
/** The type of a TLS handshake record. No other protocol of these ports begins with it. */
const tlsFirstByte = 0x16;

const loopback = new BlockList();
loopback.addSubnet("127.0.0.0", 8);
loopback.addAddress("::1", "ipv6");

export const listen: Network["listen"] = ({ host, port, tls, connectionsMax = 10_000 }, onConnection) =>
  new Promise((resolve, reject) => {
    const open = new Set<Socket>();
    const accept = (socket: Socket) => onConnection(socket, peerOf(socket));
    const tlsServer =
      tls &&
      createTlsServer(
        {
          ...tlsMaterial(tls),
          // A client without a valid certificate is let through, so that the server can tell it why it is refused.
          requestCert: tls.ca !== undefined,
          rejectUnauthorized: false,
          handshakeTimeout: handshakeMs,
          ...(tls.alpn && { ALPNProtocols: [...tls.alpn] }),
        },
        accept,
      ).on("tlsClientError", (error, socket) => {
        tls.onHandshakeError?.(error.message, peerOf(socket));
        socket.destroy();
      });
    const server = createServer({ noDelay: true, ...deadPeers }, (socket) => {
      if (open.size >= connectionsMax) return void socket.destroy();
      open.add(socket);
      socket.once("close", () => open.delete(socket));
      if (tlsServer === undefined) accept(socket);
      else peekFirstByte(socket, (byte) => (byte === tlsFirstByte ? tlsServer.emit("connection", socket) : accept(socket)));
    });
    server.once("error", reject);
    server.listen(port, host, () => {
      server.off("error", reject);
      const address = server.address();
      const close = () =>
        new Promise<void>((done) => {
          server.close(() => done());
          for (const socket of open) socket.destroy();
        });
      resolve({ port: typeof address === "object" && address !== null ? address.port : port, close, [Symbol.asyncDispose]: close });
    });
  });

function peekFirstByte(socket: Socket, then: (byte: number | undefined) => void): void {
  const drop = () => socket.destroy();
  socket.on("error", drop).setTimeout(handshakeMs, drop);
  socket.once("readable", () => {
    const first = socket.read() as Buffer | null;
    if (first === null) return void drop();
    socket.setTimeout(0, drop).unshift(first);
    // Node leaves paused mode one tick after the last "readable" listener is gone, which would undo the next reader's listener.
    process.nextTick(then, first[0]);
  });
}

function peerOf(socket: Socket): Peer {
  const address = socket.remoteAddress ?? "";
  return {
    address,
    port: socket.remotePort ?? 0,
    isLocal: address === socket.localAddress || loopback.check(address, isIPv6(address) ? "ipv6" : "ipv4"),
    commonNames: commonNamesOf(socket),
  };
}

function commonNamesOf(socket: Socket): readonly string[] | null {
  // `authorized` alone is not enough: it is also true for a resumed TLS 1.3 session that began without a certificate.
  if (!(socket instanceof TLSSocket) || !socket.authorized || socket.getPeerX509Certificate() === undefined) return null;
  return [socket.getPeerCertificate().subject?.CN ?? []].flat();
}

export function tlsMaterial(tls: TlsFiles) {
  const buffer = (data: string | Uint8Array) => (typeof data === "string" ? data : Buffer.from(data));
  return {
    ...(tls.ca === undefined ? {} : { ca: buffer(tls.ca) }),
    ...(tls.cert === undefined ? {} : { cert: buffer(tls.cert) }),
    ...(tls.key === undefined ? {} : { key: buffer(tls.key) }),
  };
}
