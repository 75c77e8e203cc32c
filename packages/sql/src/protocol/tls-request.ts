import type { Duplex } from "node:stream";
import { protocolErrors } from "./errors.ts";

const headerBytes = 4;
/** A login request is always longer. */
const tlsRequestBytes = 32;

/** Consumes the client's first packet if it asks for TLS, and nothing more: the TLS handshake may be in the same chunk. */
export async function takeTlsRequest(socket: Duplex): Promise<boolean> {
  const start = await readExactly(socket, headerBytes + tlsRequestBytes);
  if (start.readUIntLE(0, 3) === tlsRequestBytes) return true;
  socket.unshift(start);
  return false;
}

function readExactly(socket: Duplex, count: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const onClose = () => reject(protocolErrors.connectionLost());
    const onReadable = () => {
      const bytes = socket.read(count) as Buffer | null;
      if (bytes === null) return;
      socket.off("readable", onReadable).off("close", onClose);
      if (bytes.length === count) resolve(bytes);
      else onClose();
    };
    socket.on("readable", onReadable).on("close", onClose);
  });
}
