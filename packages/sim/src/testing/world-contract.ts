/** The contracts of a World's clock and network; run in a real process and in simulations. */
import type { Duplex } from "node:stream";
import type { World } from "@skein/base";
import { expect, test } from "vitest";

/** Runs the body to its end; lets simulated time pass. */
export type InWorld = (body: (world: World) => Promise<void>) => Promise<void>;

const host = "127.0.0.1";
const reason = new Error("no longer wanted");

export function clockContract(inWorld: InWorld): void {
  test("timers fire once, later, in the order in which they were set, unless cancelled", () =>
    inWorld(async ({ clock }) => {
      const fired: string[] = [];
      const startMs = clock.monotonicMs();
      const timers = ["a", "b", "c"].map((name) => clock.timer(3, () => fired.push(name)));
      timers[1]?.cancel();
      expect(fired).toEqual([]);
      await clock.sleep(3);
      timers[0]?.cancel();
      expect(fired).toEqual(["a", "c"]);
      expect(clock.monotonicMs()).toBeGreaterThan(startMs);
    }));

  test("a sleep ends with its signal's reason", () =>
    inWorld(async ({ clock }) => {
      const stop = new AbortController();
      const sleeping = clock.sleep(3_600_000, stop.signal);
      stop.abort(reason);
      await expect(sleeping).rejects.toBe(reason);
      await expect(clock.sleep(0, stop.signal)).rejects.toBe(reason);
    }));

  test("`afterTurn` calls in order, after the promises that are ready", () =>
    inWorld(async ({ clock }) => {
      const calls: string[] = [];
      for (const name of ["a", "b"]) clock.afterTurn(() => calls.push(name));
      await Promise.resolve().then(() => calls.push("promise"));
      await new Promise<void>((resolve) => clock.afterTurn(resolve));
      expect(calls).toEqual(["promise", "a", "b"]);
    }));
}

/** All that arrives until the stream closes, cleanly or not. */
function received(stream: Duplex): Promise<string> {
  let all = "";
  stream.on("data", (part: Buffer) => {
    all += part.toString();
  });
  stream.on("error", () => {});
  return new Promise((resolve) => stream.once("close", () => resolve(all)));
}

export function networkContract(inWorld: InWorld): void {
  test("bytes arrive in order, and all of them before the end", () =>
    inWorld(async ({ network }) => {
      const atServer = Promise.withResolvers<string>();
      await using listener = await network.listen({ host, port: 0 }, (stream) => atServer.resolve(received(stream)));
      const client = await network.connect({ host, port: listener.port });
      const atClient = received(client);
      const parts = Array.from({ length: 50 }, (_, index) => `${index},`);
      for (const part of parts) client.write(part);
      client.end();
      expect([await atServer.promise, await atClient]).toEqual([parts.join(""), ""]);
    }));

  test("a destroyed stream closes at the other side", () =>
    inWorld(async ({ network }) => {
      await using listener = await network.listen({ host, port: 0 }, (stream) => stream.once("data", () => stream.destroy()));
      const client = await network.connect({ host, port: listener.port });
      client.write("x");
      expect(await received(client)).toBe("");
    }));

  test("a port has one listener", () =>
    inWorld(async ({ network }) => {
      await using listener = await network.listen({ host, port: 0 }, () => {});
      await expect(network.listen({ host, port: listener.port }, () => {})).rejects.toMatchObject({ code: "EADDRINUSE" });
    }));

  test("closing a listener closes its connections and refuses new ones", () =>
    inWorld(async ({ network }) => {
      const accepted = Promise.withResolvers<Duplex>();
      await using listener = await network.listen({ host, port: 0 }, accepted.resolve);
      const atClient = received(await network.connect({ host, port: listener.port }));
      const stream = await accepted.promise;
      await listener.close();
      expect(stream.destroyed).toBe(true);
      await expect(network.connect({ host, port: listener.port })).rejects.toMatchObject({ code: "ECONNREFUSED" });
      expect(await atClient).toBe("");
    }));

  test("connections over the limit are closed unseen", () =>
    inWorld(async ({ network }) => {
      let count = 0;
      await using listener = await network.listen({ host, port: 0, connectionsMax: 1 }, () => count++);
      void received(await network.connect({ host, port: listener.port }));
      await received(await network.connect({ host, port: listener.port }));
      expect(count).toBe(1);
    }));

  test("connecting ends with its signal's reason", () =>
    inWorld(async ({ network }) => {
      await using listener = await network.listen({ host, port: 0 }, (stream) => void received(stream));
      const stop = new AbortController();
      const options = { host, port: listener.port, signal: stop.signal };
      const connecting = network.connect(options);
      stop.abort(reason);
      await expect(connecting).rejects.toBe(reason);
      await expect(network.connect(options)).rejects.toBe(reason);
    }));
}
