/** Logins of accounts that the servers at hand have no plugins for: the server's side is played here. */

import { createPublicKey, verify } from "node:crypto";
import { createServer, type Socket } from "node:net";
import { nodeWorld, Secret } from "@skein/base";
import { expect, test } from "vitest";
import { authenticate } from "./authenticate.ts";

const world = nodeWorld();
const drawn = Buffer.alloc(32, 7);
// What MariaDB keeps of the password "secret".
const ed25519Key = "ZIgUREUg5PVgQ6LskhXmO+eZLS0nC8be6HPjYWR4YJY";
const parsecSalt = "5UGSXDZxdTkyWGHd8IvKghrS";
const parsecKey = "WuyKzIvqHZDFAUdWAosr2xILR5bbHIjLfjYOV2qxO84";

test.each([
  ["client_ed25519", [], (answer: Buffer) => isSigned(ed25519Key, drawn, answer)],
  [
    "parsec",
    [Buffer.concat([Buffer.from("P\0"), Buffer.from(parsecSalt, "base64")])],
    (answer: Buffer) => isSigned(parsecKey, Buffer.concat([drawn, answer.subarray(0, 32)]), answer.subarray(32)),
  ],
] as const)("a MariaDB that asks for %s gets what it can check", async (plugin, further, isRight) => {
  const answers: Buffer[] = [];
  const questions = [Buffer.concat([Buffer.from(`\xfe${plugin}\0`, "latin1"), drawn, Buffer.alloc(1)]), ...further];
  const server = createServer((socket) => {
    socket.on("error", () => {});
    send(socket, 0, greeting());
    let received = Buffer.alloc(0);
    socket.on("data", (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      while (received.length >= 4 && received.length >= 4 + received.readUIntLE(0, 3)) {
        const end = 4 + received.readUIntLE(0, 3);
        const sequence = received[3] as number;
        answers.push(Buffer.from(received.subarray(4, end)));
        received = received.subarray(end);
        const ok = Buffer.from([0, 0, 0, 2, 0, 0, 0]);
        send(socket, sequence + 1, questions.shift() ?? (isRight(answers.at(-1) as Buffer) ? ok : denied));
      }
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  try {
    const { port } = server.address() as { readonly port: number };
    const { socket, serverVersion } = await authenticate(world, { host: "127.0.0.1", port, user: "dm", password: new Secret("secret") });
    socket.destroy();
    expect(serverVersion).toBe("11.8.9-MariaDB");
    expect(answers.length).toBe(2 + further.length);
  } finally {
    server.close();
  }
});

const denied = Buffer.from("\xff\x15\x04#28000Access denied", "latin1");

function greeting(): Buffer {
  const capabilities = 0x00_08_82_08 | 0x01_00_00; // protocol 4.1, secure connections, databases, plugins
  const head = Buffer.from("\x0a11.8.9-MariaDB\0\x01\0\0\0abcdefgh\0", "latin1");
  const rest = Buffer.alloc(18);
  rest.writeUInt16LE(capabilities & 0xffff, 0);
  rest[2] = 45;
  rest.writeUInt16LE(2, 3);
  rest.writeUInt16LE(capabilities >>> 16, 5);
  rest[7] = 21;
  return Buffer.concat([head, rest, Buffer.from("ijklmnopqrst\0mysql_native_password\0")]);
}

function send(socket: Socket, sequence: number, body: Uint8Array): void {
  const head = Buffer.alloc(4);
  head.writeUIntLE(body.length, 0, 3);
  head[3] = sequence;
  socket.write(Buffer.concat([head, body]));
}

function isSigned(publicKey: string, message: Uint8Array, signature: Uint8Array): boolean {
  const key = createPublicKey({
    key: Buffer.concat([Buffer.from("302a300506032b6570032100", "hex"), Buffer.from(publicKey, "base64")]),
    format: "der",
    type: "spki",
  });
  return verify(null, message, key, signature);
}
