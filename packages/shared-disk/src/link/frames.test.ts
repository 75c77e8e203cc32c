import { expect, test } from "vitest";
import { encodeFrame, type Frame, FrameReader } from "./frames.ts";

const frames: Frame[] = [
  [0, 0, []],
  [
    0,
    7,
    [
      ["answer", 1, 2, 3, Buffer.from("a page")],
      ["locked", 0, 2, 3, [17, ["k\u00ff"]]],
      ["answer", 2, 2, 4, Buffer.from("another")],
    ],
  ],
  [3, 7, [["endTurn", 0, 2, 4, 9]]],
];

test("frames are found however the stream is cut", () => {
  const bytes = Buffer.concat(frames.map(encodeFrame));
  for (let chunkBytes = 1; chunkBytes <= bytes.length; chunkBytes++) {
    const reader = new FrameReader();
    const found: Frame[] = [];
    for (let at = 0; at < bytes.length; at += chunkBytes) found.push(...reader.feed(bytes.subarray(at, at + chunkBytes)));
    expect(found).toEqual(frames);
  }
});
