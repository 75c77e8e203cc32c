import { once } from "node:events";
import { createServer } from "node:net";
import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { httpCall } from "./http-call.ts";

test("a pending HTTP call can be cancelled immediately", async () => {
  const gaveUp = new AbortController();
  const silent = createServer((socket) => {
    socket.on("error", () => {});
    socket.once("data", () => gaveUp.abort()); // the request has arrived and will never be answered
  });
  silent.listen(0, "127.0.0.1");
  await once(silent, "listening");
  const { port } = silent.address() as { port: number };
  await expect(httpCall(nodeWorld(), `127.0.0.1:${port}`, "GET", "/", "", gaveUp.signal)).rejects.toThrow("does not answer");
  silent.close();
});
