/** Two nodes in network namespaces, so that neither side of a split is the larger one. Node 0 loses its network, and both keep the disks. */
import { nodeWorld } from "@skein/base";
import { groupTypes, type LocalNode } from "@skein/shared-disk";
import { expect, test } from "vitest";
import { example, innerHost } from "../../packages/shared-disk/src/local/example-files.ts";
import { namespaceHosts, query, rejoin, sharedDiskCluster } from "../support/shared-disk-cluster.ts";

const { network, placement } = await namespaceHosts(2);
const { cluster, expectServing } = await sharedDiskCluster({ ...placement, env: { DM_TIME_SCALE: "2" } });
const [first, second] = [cluster.node(0), cluster.node(1)];

async function expectSplit(winner: LocalNode, loser: LocalNode): Promise<void> {
  await expectServing(first, second);
  await network.partition(["node0"]);
  await loser.servers.DB?.printed(/VTD_CMD_SYS_HALT/);
  // Only a client on the same host is sure to reach the winner.
  const table = `test.won_by_${winner.seqno}`;
  const disql = `disql ${example.user}/${winner.endpoint.password.reveal()}@${innerHost(winner.seqno)}:${example.port}`;
  await winner.run(disql, `create table ${table} (id int primary key);\ninsert into ${table} values (1);\ncommit;\n`);
  await loser[Symbol.asyncDispose]();
  await network.heal();
  await rejoin(loser);
  await expectServing(first, second);
  expect(await query(loser, `select id from ${table}`)).toEqual(["1"]);
}

test("without a witness, the node with the lower seqno stays", () => expectSplit(first, second));

test("with a witness, the node that reaches it stays", async () => {
  const host = `${network.subnet}.254`;
  await using witness = await nodeWorld().network.listen({ host, port: 0 }, (stream) => void stream.destroy());
  await cluster.monitor("ep stop GRP_DSC\nep stop GRP_ASM");
  await cluster[Symbol.asyncDispose]();
  for (const node of cluster.nodes) await node.edit(example.dcrIni, (text) => `${text}DMDCR_LINK_CHECK_IP = ${host}:${witness.port}\n`);
  for (const type of groupTypes) await cluster.startGroup(type);
  await expectSplit(second, first);
});
