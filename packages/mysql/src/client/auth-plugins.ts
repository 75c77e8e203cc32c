/** Authentication plugins that mysql2 lacks. */
import type { World } from "@skein/base";
import type { ConnectionOptions } from "mysql2";
import { MysqlConnectionError } from "./errors.ts";
import { parseParsecSalt, signEd25519, signParsec } from "./mariadb-auth.ts";

const drawnBytes = 32;

/** mysql2's internal types for a server packet and its command. */
interface Packet {
  peekByte(): number;
  readInt8(): number;
  readBuffer(): Buffer;
}
interface Handshake {
  next: ((packet: Packet, connection: unknown) => unknown) | null;
  handshakeResult(packet: Packet, connection: unknown): unknown;
}

export function authPlugins(
  world: World,
  endpoint: { readonly host: string; readonly port: number },
  password: string,
): NonNullable<ConnectionOptions["authPlugins"]> {
  const secret = Buffer.from(password, "utf8");
  return {
    client_ed25519: () => async (drawn: Buffer) => signEd25519(secret, drawn.subarray(0, drawnBytes)),
    parsec: ({ command }: { readonly command: unknown }) => {
      const handshake = command as Handshake;
      let drawn: Buffer | null = null;
      return async (data: Buffer) => {
        if (drawn !== null) {
          const salt = parseParsecSalt(data);
          if (salt === null) throw new MysqlConnectionError("PROTOCOL", endpoint, "the server sent no salt for the login by parsec");
          return signParsec(secret, salt, drawn, world.random.bytes(drawnBytes));
        }
        drawn = Buffer.from(data.subarray(0, drawnBytes));
        // An empty answer asks for the salt. It comes without the mark of a login's further data, which mysql2 insists on.
        await Promise.resolve();
        handshake.next = (packet, connection) =>
          handshake.handshakeResult(packet.peekByte() === 0x50 ? marked(packet) : packet, connection);
        return Buffer.alloc(0);
      };
    },
  };
}

function marked(packet: Packet): Packet {
  return { peekByte: () => 1, readInt8: () => 1, readBuffer: () => packet.readBuffer() };
}
