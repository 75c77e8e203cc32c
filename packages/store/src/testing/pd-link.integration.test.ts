import { nodeWorld } from "@skein/base";
import { createPdClient } from "@skein/kvproto/client";
import { startMemoryPd } from "@skein/kvproto/testing";
import { describe } from "vitest";
import { createPdLink } from "../raftstore/pd-link.ts";
import { PdModel } from "../raftstore/testing/pd-model.ts";
import { pdLinkContract } from "./pd-link-contract.ts";

const world = nodeWorld();

describe("the link over a client", () => {
  pdLinkContract(async () => {
    const pd = await startMemoryPd(world);
    const clients = [1, 2].map(() => createPdClient(world, { endpoints: pd.endpoints }));
    const [link, other] = clients.map((client) =>
      createPdLink(client, {
        store: (id) => ({
          id,
          address: `127.0.0.1:${20_160 + id}`,
          peerAddress: "",
          statusAddress: "",
          state: "up",
          nodeState: "serving",
          labels: [],
          version: "7.5.6",
          gitHash: "",
          deployPath: "",
          startTimestampS: 0,
          lastHeartbeatMs: 0,
          isPhysicallyDestroyed: false,
        }),
        space: async () => ({ capacity: 1, available: 1, usedSize: 0 }),
      }),
    ) as [ReturnType<typeof createPdLink>, ReturnType<typeof createPdLink>];
    return {
      link,
      other,
      transferLeader: ({ id, confVer, version }, peerId) =>
        pd.push({ region_id: id, region_epoch: { conf_ver: confVer, version }, transfer_leader: { peer: { id: peerId, store_id: 2 } } }),
      [Symbol.asyncDispose]: async () => {
        for (const each of [link, other]) each[Symbol.dispose]();
        for (const client of clients) client.close();
        await pd[Symbol.asyncDispose]();
      },
    };
  });
});

describe("the model", () => {
  pdLinkContract(async () => {
    const model = new PdModel();
    return {
      link: model.link(),
      other: model.link(),
      transferLeader: ({ id, confVer, version }, peerId) =>
        model.order({ kind: "transferLeader", regionId: id, epoch: { confVer, version }, peerId }),
      [Symbol.asyncDispose]: async () => {},
    };
  });
});
