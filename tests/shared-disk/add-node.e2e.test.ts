/** The eleven steps of adding a node, with DM's command lines and file layouts, while both old nodes take writes. */
import { readFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { patiently, query, sharedDiskCluster } from "../support/shared-disk-cluster.ts";

const { cluster, ledger, expectServing } = await sharedDiskCluster({ env: { LC_ALL: "zh_CN.UTF-8" } });
const [first, second, added] = [cluster.node(0), cluster.node(1), cluster.node(2)];
const backup = "/home/data/dmdcr_cfg_bak.ini";

test("1. export the DCR", async () => {
  await first.run("./dmasmcmd", "export dcrdisk '/dev/raw/raw1' to '/home/data/dmdcr_cfg_bak.ini'\n");
  expect((await first.read(backup)).match(/DCR_GRP_EP_ARR\s*= \{0,1\}/g)).toHaveLength(3);
});

test("2. add the new node's log files", async () => {
  const statement = "alter database add node logfile '+DMLOG/log/DSC2_log01.log' size 256, '+DMLOG/log/DSC2_log02.log' size 256;\n";
  const session = await first.run(`./disql SYSDBA/${first.endpoint.password.reveal()}@192.168.56.102:5236`, statement);
  expect(session).toContain("服务器[192.168.56.102:5236]:处于普通打开状态");
  expect(session).toContain("SQL> 操作已执行");

  const converted = await first.run("./dmctlcvt TYPE=1 SRC=+DMDATA/data/dsc/dm.ctl DEST=/home/data/dmctl.txt DCR_INI=/home/data/dmdcr.ini");
  expect(converted).toBe("DMCTLCVT V8\nconvert ctl to txt success!\n");
  expect(await first.read("/home/data/dmctl.txt")).toMatch(/ts_nth=2\n.*fil_path=\+DMLOG\/log\/DSC2_log01.log.*DSC2_log02.log/s);

  const listing = await first.run("./dmasmtool DCR_INI=/home/data/dmdcr.ini", "ls +DMLOG/log\n");
  expect(listing.match(/DSC\d_log0\d\.log/g)).toHaveLength(6);
});

test("a password on the command line is not left in the process list", async () => {
  const password = first.endpoint.password.reveal();
  for (const line of [`disql SYSDBA/${password}@10.0.2.101`, `dmasmtool DCR_INI=/home/data/dmdcr.ini USERID=ASMSYS/${password}`]) {
    const tool = first.spawn(line);
    await tool.printed(/(SQL|ASM)>/);
    expect(await readFile(`/proc/${tool.child.pid}/cmdline`, "utf8")).toMatch(/^(disql|dmasmtool)\0*$/);
    await tool.kill("SIGKILL");
  }
});

test("3 to 6. edit the configuration files", async () => {
  await first.copyFolder("/home/data/dsc0_config", added, "/home/data/dsc2_config");
  await added.edit("/home/data/dsc2_config/dm.ini", (ini) =>
    ini.replace(/^CONFIG_PATH.*/m, "CONFIG_PATH = /home/data/dsc2_config").replace(/^INSTANCE_NAME.*/m, "instance_name = DSC2"),
  );

  await added.write(
    "/home/data/dmdcr.ini",
    `DMDCR_PATH     = /dev/raw/raw1
DMDCR_MAL_PATH =/home/data/dmasvrmal.ini  #注释
DMDCR_SEQNO   = 2
#注释
DMDCR_ASM_RESTART_INTERVAL = 0
DMDCR_ASM_STARTUP_CMD = /opt/dmdbms/bin/dmasmsvr dcr_ini=/home/data/dmdcr.ini

DMDCR_DB_RESTART_INTERVAL = 0
DMDCR_DB_STARTUP_CMD = /opt/dmdbms/bin/dmserver path=/home/data/dsc2_config/dm.ini dcr_ini=/home/data/dmdcr.ini
`,
  );

  const asmMal = `${await first.read("/home/data/dmasvrmal.ini")}[MAL_INST3]\nMAL_INST_NAME = ASM2\nMAL_HOST = 10.0.2.103\nMAL_PORT = 7238\n`;
  const section = "[mal_inst2]\nmal_inst_name = DSC2\nmal_host = 10.0.2.103\nmal_port = 9342\n";
  for (const node of [first, second, added]) {
    await node.write("/home/data/dmasvrmal.ini", asmMal);
    await node.edit(`/home/data/dsc${node.seqno}_config/dmmal.ini`, (ini) => ini + section);
  }

  const endpoints = [
    "",
    "[GRP_CSS]\nDCR_EP_NAME\t=\tCSS2\nDCR_EP_HOST\t\t= \t10.0.2.103\nDCR_EP_PORT\t\t= \t9500\n\n",
    "[GRP_ASM]\nDCR_EP_NAME\t= \tASM2\nDCR_EP_SHM_KEY\t= \t93362\nDCR_EP_SHM_SIZE\t= \t20\nDCR_EP_HOST\t= \t10.0.2.103\n" +
      "DCR_EP_PORT\t= \t9501\nDCR_EP_ASM_LOAD_PATH\t=\t/dev/raw\n\n",
    "[GRP_DSC] \nDCR_EP_NAME        =\tDSC2\nDCR_EP_SEQNO       =\t2\nDCR_EP_PORT        =\t5236\n",
  ];
  await first.edit(backup, (ini) =>
    ini
      .replaceAll(/DCR_GRP_N_EP\b.*/g, "DCR_GRP_N_EP = 3")
      .replaceAll(/DCR_GRP_EP_ARR.*/g, "DCR_GRP_EP_ARR = {0,1,2}")
      .split("[GRP]")
      .map((part, index) => `${part}${endpoints[index]}`)
      .join("[GRP]"),
  );
});

test("7. extend the DCR, which changes only the disk", async () => {
  expect(await first.run("./dmasmcmd", "extend dcrdisk '/dev/raw/raw1' from '/home/data/dmdcr_cfg_bak.ini'\n")).not.toContain("failed");
  expect(await query(first, "select N_EP from V$DCR_GROUP")).toEqual(["2", "2", "2"]);
});

test("8. extend node", async () => {
  const output = await cluster.monitor("extend node\nshow");
  expect(output).toContain("命令EXTEND NODE执行成功");
  expect(output.match(/(ASM2|DSC2) .* ERROR +FALSE/g)).toHaveLength(2);
  expect(await query(second, "select N_EP from V$DCR_GROUP")).toEqual(["3", "3", "3"]);
});

test("9 and 10. start the new node's servers", async () => {
  await added.start("CSS", "./dmcss DCR_INI=/home/data/dmdcr.ini");
  await added.start("ASM", "./dmasmsvr DCR_INI=/home/data/dmdcr.ini");
  await added.start("DB", "./dmserver /home/data/dsc2_config/dm.ini dcr_ini=/home/data/dmdcr.ini");
  const endpoints = () => query(added, "select EP_NAME,EP_SEQNO,EP_MODE,EP_STATUS from V$DSC_EP_INFO");
  await expect.poll(endpoints, patiently).toEqual(["DSC0 0 Control Node OK", "DSC1 1 Normal Node OK", "DSC2 2 Normal Node OK"]);
});

test("11. monitor all three nodes", async () => {
  await first.write(
    "/home/data/cssm/dmcssm.ini",
    `#注释
CSSM_OGUID\t=\t63635\x20

CSSM_CSS_IP = 10.0.2.101:9341
CSSM_CSS_IP = 10.0.2.102:9343
CSSM_CSS_IP = 10.0.2.103:9500

CSSM_LOG_PATH\t=\t/home/data/cssm\t#注释
CSSM_LOG_FILE_SIZE\t\t=\t32\t\t\t#注释
CSSM_LOG_SPACE_LIMIT\t=\t0\t\t#注释
`,
  );
  const show = () => first.run("./dmcssm INI_PATH=/home/data/cssm/dmcssm.ini", "show\nexit\n");
  await expect.poll(async () => (await show()).match(/OPEN +WORKING +OK +TRUE/g), patiently).toHaveLength(9);
});

test("no statement failed, and every node sees every commit", async () => {
  ledger.addWriter(added);
  await expectServing(first, second, added);
  expect([...ledger.figures.values()].map(({ lastFailure }) => lastFailure)).toEqual(["", "", ""]);
});
