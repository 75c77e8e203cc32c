/** Follows docs/shared-disk/quick-start.md word for word, on real hosts. Each block's first line says where it runs. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { quote } from "@skein/operator";
import { checkoutFolder } from "@skein/servers";
import { expect, test } from "vitest";
import { startTestHosts } from "../operator/hosts/test-hosts.ts";
import { prepareHosts } from "./host-cluster.ts";

const page = await readFile(join(checkoutFolder, "docs/shared-disk/quick-start.md"), "utf8");
const blocks = [...page.slice(page.indexOf("## Build a cluster")).matchAll(/```sh\n(.*?)\n(.*?)\n```/gs)];
const places: Readonly<Record<string, readonly number[]>> = { "# on node 0": [0], "# on node 1": [1], "# on both nodes": [0, 1] };

test("the quick start builds a cluster of two hosts and adds a third", { timeout: 600_000 }, async () => {
  await using hosts = await startTestHosts(3);
  const { run, install, attachDisks } = await prepareHosts(hosts, { hasPrivateNetwork: true });
  const key = await readFile(hosts.keyFile, "utf8");
  for (const seqno of [0, 1, 2]) {
    await install(seqno);
    await attachDisks(seqno);
  }
  await run(0, "mkdir /mnt/shared/raw; truncate -s 64M /dev/raw/raw{1,2}; truncate -s 4G /dev/raw/raw{3,4}");
  await run(0, `umask 077; printf %s ${quote(key)} >~/.ssh/id_ed25519; echo 'StrictHostKeyChecking accept-new' >~/.ssh/config`);

  let printed = "";
  const login = () => `export DM_PASSWORD=${/SYSDBA\/(\w+)/.exec(printed)?.[1]}`;
  for (const [, place = "", commands = ""] of blocks) {
    expect(Object.keys(places)).toContain(place);
    // Every block has a new shell, which lacks what an earlier one exported. The input confirms questions.
    const script = `${login()}; exec <<<y\n${commands.replace("export DM_PASSWORD=…", login())}`;
    printed += (await Promise.all((places[place] ?? []).map((seqno) => run(seqno, script)))).join("");
  }

  expect(printed).toMatch(/ASMSYS\/\w+.*DSC0 +OK.*DSC1 +OK/s);
  const sql = (host: string, statements: string) => run(0, `${login()}; disql -S SYSDBA@${host}:5236 -E ${quote(statements)}`);
  await sql("10.0.2.103", "create table notes (note text); insert into notes values ('from the third node'); commit;");
  expect(await sql("10.0.2.101", "select note from notes")).toContain("from the third node");
  expect(await run(0, "dmcssm INI_PATH=dmcssm.ini <<<why")).toContain("All nodes are OK");
});
