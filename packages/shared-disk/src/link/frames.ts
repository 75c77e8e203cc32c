/** A frame: its length (4 bytes), the length of its JSON (4), the JSON, then the bodies that are bytes. */

/** The body is bytes, or a value that JSON can hold. */
export type Message = readonly [name: string, id: number, view: number, lsn: number, body: unknown];
export type Frame = readonly [first: number, received: number, messages: readonly Message[]];

type Entry = readonly [...Message, bodyBytes?: number];

export function encodeFrame([first, received, messages]: Frame): Buffer {
  const bodies: Uint8Array[] = [];
  const entries = messages.map((message): Entry => {
    const [name, id, view, lsn, body] = message;
    if (!(body instanceof Uint8Array)) return message;
    bodies.push(body);
    return [name, id, view, lsn, null, body.length];
  });
  const json = JSON.stringify([first, received, entries]);
  const jsonBytes = Buffer.byteLength(json);
  const frame = Buffer.allocUnsafe(bodies.reduce((sum, { length }) => sum + length, 8 + jsonBytes));
  frame.writeUInt32LE(frame.length - 4, 0);
  frame.writeUInt32LE(jsonBytes, 4);
  let at = 8 + frame.write(json, 8);
  for (const body of bodies) {
    frame.set(body, at);
    at += body.length;
  }
  return frame;
}

/** Takes what follows the frame's length. The bodies borrow from it. */
export function decodeFrame(bytes: Buffer): Frame {
  let at = 4 + bytes.readUInt32LE();
  const [first, received, entries] = JSON.parse(bytes.toString("utf8", 4, at)) as [number, number, Entry[]];
  const messages = entries.map(([name, id, view, lsn, body, bodyBytes]): Message => {
    if (bodyBytes === undefined) return [name, id, view, lsn, body];
    at += bodyBytes;
    return [name, id, view, lsn, bytes.subarray(at - bodyBytes, at)];
  });
  return [first, received, messages];
}
