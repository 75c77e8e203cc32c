/** `node tests/operator/hosts/shell.ts [COUNT [COMMAND…]]` starts test hosts and runs a shell, or the command, on their network. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { checkoutFolder } from "@skein/servers";
import { startTestHosts } from "./test-hosts.ts";

const [count = "3", ...command] = process.argv.slice(2);
if (!/^[1-9]\d?$/.test(count)) throw new Error(`the number of hosts must be between 1 and 99, not ${count}`);
await using hosts = await startTestHosts(Number(count));
process.stderr.write(`Hosts:    ${hosts.addresses.join(" ")} (removed on exit)
Login:    root or admin, with the key $HOSTS_KEY (${hosts.keyFile}) or the password ${hosts.password}
Network:  nsenter --net=${hosts.namespace}\n`);
const env = {
  ...process.env,
  HOSTS_KEY: hosts.keyFile,
  TIUP_HOME: join(hosts.folder, "tiup"),
  PATH: `${join(checkoutFolder, "bin")}:${process.env["PATH"]}`,
};
const child = spawn("nsenter", [`--net=${hosts.namespace}`, ...(command.length > 0 ? command : ["bash"])], { stdio: "inherit", env });
await once(child, "exit");
process.exitCode = child.exitCode ?? 1;
