/** `skein dashboard` */
import { endpointOf, findClientCertificate, readClientCertificate, type Terminal } from "@skein/base";
import { showDashboard } from "@skein/operator";
import { type Command, UsageError } from "../command.ts";
import { numberFlag, parseFlags } from "../flags.ts";

export const dashboardCommand = (env: Terminal["env"]): Command => ({
  name: "dashboard",
  parse({ args, io, world, signal }) {
    const { values, positionals } = parseFlags(args, { certs: { type: "string" }, port: { type: "string" } });
    const [address = "", extra] = positionals;
    if (endpointOf(address) === null || extra !== undefined) throw new UsageError("give one HOST:PORT of a dm-master or pd-server");
    const port = numberFlag("port", values.port, { byDefault: 0, min: 0, max: 65_535 });
    return async () => {
      const { certs } = values;
      const tls = await (certs === undefined ? findClientCertificate(world, env, [address]) : readClientCertificate(world.disk, certs));
      await showDashboard(world, { addresses: [address], tls, port }, { env, signal, print: (line) => io.out(line) });
      return 0;
    };
  },
});
