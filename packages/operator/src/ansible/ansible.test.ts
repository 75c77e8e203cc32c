import { parseYaml } from "@skein/base";
import { expect, test } from "vitest";
import { instancesOf } from "../topology/instances.ts";
import { readDeployment, servicesOf } from "./deployment.ts";
import { parseInventory, remotePortOf } from "./inventory.ts";

const inventoryText = `[dm_master_servers]
m ansible_host=a ; the only one
[dm_worker_servers:children]
east
[east]
w1 ansible_host=a deploy_dir=/old
b:2200
[east:vars]
deploy_dir = '/disk 2'
[dm_worker_servers:vars]
deploy_dir = /overridden
[prometheus_servers]
m
[grafana_servers]
g ansible_host=a grafana_port=3001
[dm_portal_servers]
m
[all:vars]
deploy_dir = /old # on the big disk
grafana_admin_password = "a #b=c"
`.replaceAll("\n", "\r\n");

const script = (dir: string, ...flags: string[]) =>
  `DEPLOY_DIR="${dir}"\n# --commented=out\nexec bin/x \\\n  ${flags.join(" \\\n  ")} >> "out"\n`;
const config = (id: string) => `source-id = "${id}"\nserver-id = 1\nenable-gtid = true\n[from]\nhost = "db"\npassword = "0123"\n`;
const files: Record<string, string> = {
  "a/old/scripts/run_dm-master.sh": script("/old", '--master-addr=":18261"', '-L="warn"', '--log-file="log/m.log"', "--odd=1"),
  "a/old/scripts/run_dm-worker.sh": script("/old", '--worker-addr=":8262"', '--config="conf/w.toml"'),
  "a/old/conf/w.toml": config("one"),
  "b/disk 2/scripts/run_dm-worker.sh": script("/disk 2", '--worker-addr="0.0.0.0:8263"'),
  "b/disk 2/conf/dm-worker.toml": config("two"),
  "a/old/scripts/run_prometheus.sh": `exec > >(tee -i -a "/logs/p.log")\n${script("/old", '--storage.tsdb.path="$DEPLOY_DIR/m"', "--storage.tsdb.retention=90d")}`,
  "a/old/scripts/run_grafana.sh": script("/old"),
};

async function read(text: string, remote = files) {
  const inventory = parseInventory(text, "inventory.ini");
  const services = servicesOf(inventory, remotePortOf("[other]\nremote_port = 1\n[defaults]\n# remote_port = 2\nremote_port = 222\n"));
  return readDeployment(inventory, services, "dm", async ({ manageHost }, path) => remote[manageHost + path] ?? "");
}

test("an inventory and its hosts' files become a topology and sources", async () => {
  const { topology, sources, warnings } = await read(inventoryText);
  expect(topology.global.user).toBe("dm");
  expect(instancesOf(topology)).toMatchObject([
    {
      id: "a:18261",
      sshPort: 222,
      logDir: "/old/log",
      spec: { config: { "log-level": "warn" }, v1_source_path: "/old/dm-master-18261/v1source" },
    },
    { id: "a:8262", deployDir: "/old" },
    { id: "b:8263", sshPort: 2200, deployDir: "/disk 2" },
    { id: "a:9090", dataDirs: ["/old/m"], logDir: "/logs", spec: { storage_retention: "90d" } },
    { id: "a:3001", spec: { username: "admin", password: "a #b=c" } },
  ]);
  expect(Object.keys(sources)).toEqual(["a:8262.yml", "b:8263.yml"]);
  expect(parseYaml(sources["b:8263.yml"] ?? "", "")).toEqual({
    "source-id": "two",
    "enable-gtid": true,
    from: { host: "db", password: "0123" },
  });
  expect(warnings).toEqual([expect.stringContaining("Portal"), expect.stringContaining("--odd")]);
});

test("what cannot be imported is named", async () => {
  await expect(read("[dm_master_servers]\nm[1:3]")).rejects.toThrow('inventory.ini:2: "m[1:3]" is not a plain name');
  await expect(read("[dm_master_servers]\nm")).rejects.toThrow("[dm_worker_servers] has no hosts");
  await expect(read(inventoryText.replace("/disk 2", "/{{ disk }}"))).rejects.toThrow("deploy_dir of b");
  await expect(read(inventoryText, {})).rejects.toThrow("a:/old/scripts/run_dm-master.sh: it sets no absolute DEPLOY_DIR");
  await expect(read(inventoryText, { ...files, "a/old/conf/w.toml": 'name = "w"' })).rejects.toThrow("not of DM 1.0");
});
