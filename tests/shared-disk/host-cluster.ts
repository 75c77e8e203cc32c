/** A two-node cluster on real hosts, built from the release archive as the manual says, by a user without root. */
import { join } from "node:path";
import { Secret } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { quote } from "@skein/operator";
import { makeArchives } from "../../packages/cli/src/package/archive.ts";
import * as files from "../../packages/shared-disk/src/local/example-files.ts";
import { LocalProcess } from "../../packages/shared-disk/src/local/local-process.ts";
import type { TestHosts } from "../operator/hosts/test-hosts.ts";

export const password = `p'w $(x) "y`;

const archIni = (own: number, other: number) => `[ARCHIVE_LOCAL]
ARCH_TYPE = LOCAL
ARCH_DEST = +DMDATA/arch/DSC${own}
[ARCHIVE_DSC${other}]
ARCH_TYPE = REMOTE
ARCH_DEST = DSC${other}
ARCH_INCOMING_PATH = +DMDATA/arch/DSC${other}
`;

/** What the manual asks of every host. `run` runs a script as the user `admin`, in /home/data. */
export async function prepareHosts(hosts: TestHosts, { hasPrivateNetwork = false } = {}) {
  const { world, addresses } = hosts;
  const shared = join(hosts.folder, "shared");
  const address = (seqno: number) => addresses[seqno] ?? "";
  const run = (seqno: number, script: string) =>
    hosts.on(address(seqno), `runuser -u admin -- bash -ec ${quote(`PATH=/opt/dmdbms/bin:$PATH; cd /home/data; ${script}`)}`);
  const install = (seqno: number) =>
    hosts.on(
      address(seqno),
      "mkdir /opt; tar -xzf /mnt/shared/skein-*.tar.gz -C /opt; mv /opt/skein /opt/dmdbms; chown -R admin: /opt/dmdbms",
    );
  const attachDisks = (seqno: number) => hosts.on(address(seqno), "rm -rf /dev/raw; ln -s /mnt/shared/raw /dev/raw");

  const [archive = ""] = await Array.fromAsync(makeArchives(world, ["skein"], shared));
  for (const host of addresses) await hosts.on(host, "install -d -o admin /home/data");
  for (const [seqno, host] of hasPrivateNetwork ? addresses.entries() : [])
    await hosts.on(host, `ip address add ${files.innerHost(seqno)}/24 dev $(ip -o address show to ${host} | cut -d' ' -f2)`);
  return { archive, address, run, install, attachDisks };
}

/** An elaborate one has mirrors, archives and a private network that the control machine cannot reach. */
export async function hostCluster(hosts: TestHosts, { isElaborate = false } = {}) {
  const layout = { nodes: 2, isMirrored: isElaborate, diskCheckSeconds: 60, logSizeMb: 256, restartSeconds: 0 };
  const { world } = hosts;
  const { archive, address, run, install, attachDisks } = await prepareHosts(hosts, { hasPrivateNetwork: isElaborate });
  const write = (seqno: number, name: string, content: string) =>
    run(seqno, `printf %s ${quote(isElaborate ? content : content.replaceAll("10.0.2.", "203.0.113."))} >${name}`);
  const start = (line: (seqno: number) => string, ready: string) =>
    Promise.all(
      [0, 1].map((seqno) =>
        run(
          seqno,
          `out=$(mktemp); setsid ${line(seqno)} >$out 2>&1 </dev/null & until grep -q '${ready}' $out; do kill -0 $! || { cat $out >&2; exit 1; }; sleep 0.1; done`,
        ),
      ),
    );

  await world.processes.run("tar", ["-xzf", archive, "-C", hosts.folder]);
  for (const seqno of [0, 1]) {
    await install(seqno);
    await attachDisks(seqno);
    await write(seqno, "dmdcr.ini", files.nodeDcrIni(layout, seqno));
    await write(seqno, "dmasvrmal.ini", files.asmMalIni([0, 1]));
  }
  await write(0, "dmdcr_cfg.ini", files.dcrConfigIni(layout, [0, 1]));
  await write(0, "asmcmd.txt", files.formatScript(layout));
  await write(0, "dminit.ini", `SYSDBA_PWD = ${password}\n${files.initIni(layout)}`);
  await write(0, "dmcssm.ini", files.monitorIni([0, 1]));
  const disks = files.diskSizesMb(layout).map((sizeMb, index) => `truncate -s ${sizeMb}M /dev/raw/raw${index + 1}`);
  await run(0, `mkdir /mnt/shared/raw; ${disks.join("; ")}; dmasmcmd SCRIPT_FILE=asmcmd.txt RET_FLAG=1`);
  await start(() => "dmcss DCR_INI=dmdcr.ini", "DMCSS IS READY");
  await start(() => `dmasmsvr${isElaborate ? "m" : ""} DCR_INI=dmdcr.ini`, "EP REAL OPEN");
  await run(0, `dmasmtool DCR_INI=dmdcr.ini RET_FLAG=1 <<<${quote(files.diskGroupScript(layout))}`);
  await run(0, "dminit control=dminit.ini; mv dsc1_config /mnt/shared");
  await run(1, "mv /mnt/shared/dsc1_config .");
  for (const seqno of isElaborate ? [0, 1] : []) {
    await run(seqno, `echo 'ARCH_INI = 1' >>dsc${seqno}_config/dm.ini`);
    await write(seqno, `dsc${seqno}_config/dmarch.ini`, archIni(seqno, 1 - seqno));
  }
  await start((seqno) => `dmserver dsc${seqno}_config/dm.ini dcr_ini=dmdcr.ini`, "SYSTEM IS READY");

  return {
    run,
    install,
    attachDisks,
    node: (seqno: number) => ({
      seqno,
      connect: () => openConnection(world, { ...files.example, host: address(seqno), password: new Secret(password) }, { mode: "text" }),
    }),
    /** The archive's `skein`, on the control machine. */
    skein: (line: string, env: Readonly<Record<string, string>> = {}) => {
      const options = { env: { TIUP_HOME: join(hosts.folder, "tiup"), DM_PASSWORD: password, ...env } };
      return new LocalProcess("skein", world.processes.spawn(join(hosts.folder, "skein/skein"), line.split(" "), options), world.clock);
    },
  };
}
