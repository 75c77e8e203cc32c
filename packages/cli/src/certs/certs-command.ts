/** `skein certs` */
import { join, resolve } from "node:path";
import { hostName, openAuthority, quote } from "@skein/operator";
import { type Command, UsageError } from "../command.ts";
import { parseFlags } from "../flags.ts";
import { asTyped } from "../release.ts";

export const certsCommand: Command = {
  name: "certs",
  parse({ args, io, world }) {
    const { values, positionals } = parseFlags(args, { dir: { type: "string", default: "certs" } });
    const machines = positionals.map((names) => names.split(","));
    if (machines.length === 0) throw new UsageError("name the hosts of the servers");
    for (const name of machines.flat()) if (!hostName.pattern.test(name)) throw new UsageError(`"${name}" is not ${hostName.expected}`);
    return async () => {
      const folder = resolve(values.dir);
      // Other tools use the same file names for other things, and a private key must never be overwritten.
      const present = (await world.disk.stat(folder)) === null ? [] : await world.disk.list(folder);
      if (present.length > 0 && !present.includes("ca.crt")) throw new UsageError(`${folder} holds other files; choose another --dir`);
      const authority = await openAuthority(world, folder);
      await authority.provide("client", { commonName: "client", hosts: [] });
      for (const hosts of machines) {
        const name = `server-${hosts[0]}`;
        await authority.provide(name, { commonName: "server", hosts });
        io.out(`${hosts[0]} needs ca.crt, ${name}.crt and ${name}.pem`);
      }
      io.out(usageOf(folder));
      return 0;
    };
  },
};

function usageOf(folder: string): string {
  const [ca, cert, key] = ["ca.crt", "client.crt", "client.pem"].map((name) => quote(join(folder, name)));
  return `
The files are in ${folder}. Keep ca.pem here: it signs further certificates. Name a host's three files in these settings:
  dm-master, dm-worker   ssl-ca, ssl-cert, ssl-key
  pd-server              [security] cacert-path, cert-path, key-path (and https:// in its URLs)
  tikv-server            [security] ca-path, cert-path, key-path
  tidb-server            [security] cluster-ssl-ca, cluster-ssl-cert, cluster-ssl-key
Then connect with:
  ${asTyped("dmctl")} --ssl-ca ${ca} --ssl-cert ${cert} --ssl-key ${key}
  ${asTyped("pd-ctl")} --cacert ${ca} --cert ${cert} --key ${key}
  ${asTyped("skein")} dashboard --certs ${quote(folder)} HOST:PORT`;
}
