import { connect, type IncomingHttpHeaders } from "node:http2";
import type { Duplex } from "node:stream";

/** One call whose reply is not needed. The gRPC library opens its own sockets, so it could not use a jump host. */
export function callGrpc(socket: Duplex, address: string, path: string, message: Uint8Array): Promise<{ status: number; text: string }> {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return new Promise((resolve, reject) => {
    const session = connect(`http://${address}`, { createConnection: () => socket }).on("error", reject);
    let outcome: IncomingHttpHeaders = {};
    const keep = (headers: IncomingHttpHeaders) => {
      outcome = headers;
    };
    session
      .request({ ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers" })
      .on("response", keep)
      .on("trailers", keep)
      .on("error", reject)
      .on("close", () => {
        session.destroy();
        resolve({ status: outcome["grpc-status"] === "0" ? 200 : 500, text: String(outcome["grpc-message"] ?? "no status") });
      })
      .resume()
      .end(Buffer.concat([prefix, message]));
  });
}
