/** A Galera cluster of MariaDB servers on the loopback. */
import { join } from "node:path";
import { freePort, type World } from "@skein/base";
import { type DatabaseServer, type DatabaseServerOptions, startMariadb } from "./database-server.ts";
import { serverErrors } from "./errors.ts";
import { checkoutFolder } from "./program.ts";

export interface GaleraCluster extends AsyncDisposable {
  /** It gets the data of the others, but not their binlog. */
  addNode(options?: DatabaseServerOptions): Promise<DatabaseServer>;
}

const provider = join(checkoutFolder, ".cache/galera/usr/lib/libgalera_smm.so");
const env = { PATH: `${join(checkoutFolder, "packages/servers/galera")}:/usr/bin:/bin` };
const joinMsMax = 60_000;

/** Null when a cluster can be started, else the reason why not. */
export async function whyNotGalera(world: World): Promise<string | null> {
  return (await world.disk.stat(provider)) === null ? serverErrors.programMissing(["the Galera library"]).detail : null;
}

export function createGalera(world: World): GaleraCluster {
  const nodes = new AsyncDisposableStack();
  const addresses: string[] = [];
  const password = Buffer.from(world.random.bytes(9)).toString("hex");
  const freeAddress = async () => `127.0.0.1:${await freePort(world)}`;
  return {
    async addNode(options = {}) {
      const [group, transfer] = [await freeAddress(), await freeAddress()];
      const settings = {
        "innodb-autoinc-lock-mode": "2",
        "wsrep-on": "ON",
        "wsrep-provider": provider,
        "wsrep-cluster-address": `gcomm://${addresses.join()}`,
        "wsrep-node-address": group,
        "wsrep-sst-method": "copy",
        "wsrep-provider-options": `gmcast.listen_addr=tcp://${group};ist.recv_addr=${transfer};ist.recv_bind=127.0.0.1;gcache.size=16M`,
        ...options.settings,
      };
      const node = nodes.use(await startMariadb(world, { ...options, password, settings, env }));
      await untilSynced(world, node);
      addresses.push(group);
      return node;
    },
    [Symbol.asyncDispose]: () => nodes.disposeAsync(),
  };
}

async function untilSynced({ clock }: World, node: DatabaseServer): Promise<void> {
  const startedMs = clock.monotonicMs();
  for (;;) {
    const state = (await node.sql("SHOW STATUS LIKE 'wsrep_local_state_comment'"))[0]?.["Value"] ?? "";
    if (state === "Synced") return;
    if (clock.monotonicMs() - startedMs > joinMsMax) throw serverErrors.startFailed(["the Galera node", "it did not join", state]);
    await clock.sleep(50); // there is no readiness event to wait for
  }
}
