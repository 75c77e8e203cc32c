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

/** Finds the frames in a stream. One that arrives in a single chunk is not copied. */
export class FrameReader {
  #chunks: Buffer[] = [];
  #lackingBytes = 0;

  /** Returns the frames that this chunk completes. Their bodies borrow from it. */
  feed(chunk: Buffer): Frame[] {
    const frames: Frame[] = [];
    this.#chunks.push(chunk);
    this.#lackingBytes -= chunk.length;
    if (this.#lackingBytes > 0) return frames;
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    for (let start = 0; ;) {
      const end = start + 4 + (start + 4 <= bytes.length ? bytes.readUInt32LE(start) : 0);
      if (end > bytes.length) {
        this.#chunks = start === bytes.length ? [] : [bytes.subarray(start)];
        this.#lackingBytes = end - bytes.length;
        return frames;
      }
      frames.push(decodeFrame(bytes, start));
      start = end;
    }
  }
}

function decodeFrame(bytes: Buffer, start: number): Frame {
  let at = start + 8 + bytes.readUInt32LE(start + 4);
  const [first, received, entries] = JSON.parse(bytes.toString("utf8", start + 8, at)) as [number, number, Entry[]];
  const messages = entries.map(([name, id, view, lsn, body, bodyBytes]): Message => {
    if (bodyBytes === undefined) return [name, id, view, lsn, body];
    at += bodyBytes;
    return [name, id, view, lsn, bytes.subarray(at - bodyBytes, at)];
  });
  return [first, received, messages];
}
