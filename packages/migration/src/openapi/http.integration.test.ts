import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { setImmediate } from "node:timers/promises";
import { unlessAborted } from "@skein/base";
import { expect, test, vi } from "vitest";
import { createMasterHttp, type MasterHttpOptions } from "./http.ts";

test.each(["/apis/v1alpha1/members", "/api/v1/cluster/masters"])(
  "a client that hangs up on %s is not logged as a failure",
  async (path) => {
    const warn = vi.fn<() => void>();
    const called = Promise.withResolvers<AbortSignal>();
    const ListMember = (_request: unknown, signal: AbortSignal) => {
      called.resolve(signal);
      return unlessAborted(new Promise(() => {}), signal);
    };
    const options = { world: { log: { warn } }, service: { ListMember }, isOpenApiEnabled: true, version: "" };
    await using server = createServer(createMasterHttp(options as unknown as MasterHttpOptions)).listen(0, "127.0.0.1");
    await once(server, "listening");
    const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
    client.write(`GET ${path} HTTP/1.1\r\nhost: master\r\n\r\n`);
    const signal = await called.promise;
    client.destroy();
    await once(signal, "abort");
    await setImmediate();
    expect(warn).not.toHaveBeenCalled();
  },
);
