import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { nodeWorld, stringifyToml } from "@skein/base";
import { startMariadb } from "@skein/servers";
import { ClassicLevel } from "classic-level";
import protobuf from "protobufjs";
import { expect, test } from "vitest";
import { a, patiently, startControlMachine } from "./control-machine.ts";

/** The task database of a DM 1.0 worker with one running task, as a tar archive in base64. */
async function taskDatabase(folder: string, task: object): Promise<string> {
  const [stageTag, running, nameTag, taskTag] = [0x10, 2, 0x1a, 0x22];
  const record = protobuf.Writer.create().uint32(stageTag).uint32(running).uint32(nameTag).string("shop");
  const database = new ClassicLevel<string, Uint8Array>(join(folder, "dm_worker_meta/kv"), { valueEncoding: "view" });
  await database.put("!DM!TaskMetashop", record.uint32(taskTag).string(stringifyToml(task)).finish());
  await database.close();
  return execFileSync("tar", ["-cz", "dm_worker_meta"], { cwd: folder }).toString("base64");
}

test("a cluster of DM-Ansible is imported, and its task resumes", { timeout: 900_000 }, async () => {
  await using control = await startControlMachine(1);
  await using server = await startMariadb(nodeWorld());
  const { hosts, oldVersion } = control;
  await hosts.expose(server.port);
  for (const name of ["shop", "copy"]) {
    await server.sql(`CREATE DATABASE ${name}`);
    await server.sql(`CREATE TABLE ${name}.orders (id INT PRIMARY KEY)`);
  }
  const [status] = await server.sql("SHOW MASTER STATUS");
  await server.sql("INSERT INTO shop.orders VALUES (1)");
  const account = { host: hosts.controlAddress, port: server.port, user: server.user, password: server.password };
  const tasks = await taskDatabase(hosts.folder, {
    name: "shop",
    mode: "incremental",
    "source-id": "one",
    meta: { BinLogName: status?.["File"], BinLogPos: Number(status?.["Position"]) },
    to: account,
    "route-rules": [{ "schema-pattern": "shop", "target-schema": "copy" }],
    "black-white-list": { "do-dbs": ["shop"] },
  });
  await hosts.on(
    a,
    `useradd -m -s /bin/bash dm; cp -r ~/.ssh ~dm; echo 'dm ALL=(ALL) NOPASSWD:ALL' > /etc/sudoers.d/dm
    mkdir -p /old/{bin,conf,scripts,log}; cd /old; echo ${tasks} | base64 -d | tar -xz
    echo '${stringifyToml({ "source-id": "one", from: account })}' > conf/dm-worker.toml
    old() {
      echo 1.0 > bin/dm-$1
      printf '%s\\n' DEPLOY_DIR=/old "exec bin/dm-$1 --$1-addr=:$2 -L=info --log-file=/old/log/dm-$1.log" > scripts/run_dm-$1.sh
      printf '%s\\n' [Service] ExecStart=/old/scripts/run_dm-$1.sh > /etc/systemd/system/dm-$1-$2.service
    }
    old master 8261; old worker 8262; chown -R dm: /old ~dm; systemctl daemon-reload`,
  );
  const variables = "cluster_name = legacy\nansible_user = dm\ndeploy_dir = /old";
  await control.write("inventory.ini", `[dm_master_servers]\n${a}\n[dm_worker_servers]\nw ansible_host=${a}\n[all:vars]\n${variables}\n`);
  await control.write("ansible.cfg", "[defaults]\n");
  const line = `dm import --dir=${hosts.folder} --cluster-version ${oldVersion} -i ${hosts.keyFile}`;

  const files = await hosts.on(a, "find /old");
  expect(await control.tiup(`${line} --dry-run`)).toContain("v1source");
  expect(await hosts.on(a, "find /old")).toBe(files);
  await control.tiup(line, { input: "y\n" });
  expect(await hosts.on(a, "cd /old/dm-ansible-backup; cat dm-worker; ls *.service")).toBe(
    "1.0\ndm-master-8261.service\ndm-worker-8262.service\n",
  );
  await control.tiup("dm start legacy");
  await expect
    .poll(() => control.tiup(`dmctl --master-addr ${a}:8261 query-status`), { ...patiently, interval: 3000 })
    .toContain("Running");
  await expect.poll(() => server.sql("SELECT id FROM copy.orders"), patiently).toHaveLength(1);

  await control.tiup(`dm scale-in legacy -y -N ${a}:8262`);
  await control.tiup("dm restart legacy -y");
  expect(await control.statuses("dm", "legacy")).toEqual({ [`${a}:8261`]: "Healthy|L" });
});
