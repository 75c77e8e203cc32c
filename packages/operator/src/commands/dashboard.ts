import { showDashboard } from "../dashboard/show-dashboard.ts";
import { apiAddressOf } from "../members/readiness.ts";
import { isCoordinator } from "../plan/roles.ts";
import { instancesOf } from "../topology/instances.ts";
import { clientCertificateOf } from "./access.ts";
import type { Command } from "./command.ts";

export const dashboardCommand: Command = {
  usage: "dashboard <cluster-name>",
  about: "Open the cluster's web page, through a proxy that holds the client certificate",
  argCount: [1, 1],
  flags: [{ name: "port", kind: "int", about: "The proxy's port on 127.0.0.1, for ssh -L (default: any)" }],
  run: async (context) => {
    const { world, env, signal, flags, output } = context;
    const cluster = await context.cluster();
    const addresses = instancesOf(cluster.meta.topology).filter(isCoordinator).map(apiAddressOf);
    const tls = await clientCertificateOf(world, cluster);
    await showDashboard(world, { addresses, tls, port: flags.number("port") }, { env, signal, print: (line) => output.print(line) });
  },
};
