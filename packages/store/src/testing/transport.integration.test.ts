import { nodeWorld } from "@skein/base";
import { Simulation } from "@skein/sim";
import { describe } from "vitest";
import { SimMessages } from "../raftstore/testing/sim-transport.ts";
import { createTcpTransport, type TcpTransport } from "../raftstore/transport/tcp-transport.ts";
import type { TransportHandlers } from "../raftstore/transport/transport.ts";
import { transportContract } from "./transport-contract.ts";

const quiet: TransportHandlers = { onMessage: () => {}, onSnapshot: async () => {}, onUnreachable: () => {} };

describe("over TCP", () => {
  transportContract(async () => {
    const open = new Map<number, TcpTransport>();
    return {
      start: async (storeId, handlers = {}) => {
        const transport = createTcpTransport(nodeWorld(), {
          listen: { host: "127.0.0.1", port: 0 },
          resolve: async (id) => (open.has(id) ? `127.0.0.1:${open.get(id)?.port}` : null),
        });
        await transport.start({ ...quiet, ...handlers }, { clusterId: 7n, storeId });
        open.set(storeId, transport);
        return transport;
      },
      complete: (work) => work,
      [Symbol.asyncDispose]: async () => {
        for (const transport of open.values()) await transport[Symbol.asyncDispose]();
      },
    };
  });
});

describe("in a simulation", () => {
  transportContract(async () => {
    const simulation = new Simulation({ seed: 1 });
    const messages = new SimMessages(simulation.clock, simulation.random);
    return {
      start: async (storeId, handlers = {}) => {
        const transport = messages.transport(
          () => {},
          () => false,
        );
        await transport.start({ ...quiet, ...handlers }, { clusterId: 7n, storeId });
        return transport;
      },
      complete: (work) => simulation.complete(work),
      [Symbol.asyncDispose]: async () => {},
    };
  });
});
