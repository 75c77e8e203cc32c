import { nodeWorld } from "@skein/base";
import { type DatabaseServer, openSql, startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { a, b, c, on, patiently, startControlMachine } from "./control-machine.ts";

const world = nodeWorld();

test("a migration loses no row while its cluster is scaled out, upgraded, patched, reloaded, scaled in and downgraded", {
  timeout: 1_500_000,
}, async () => {
  await using control = await startControlMachine(3);
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const { hosts, oldVersion, newVersion } = control;
  const expose = async ({ port, user, password }: DatabaseServer) => {
    await hosts.expose(port);
    return { host: hosts.controlAddress, port, user, password };
  };
  await using writer = await openSql(source);
  await writer.query("CREATE DATABASE shop");
  await writer.query("CREATE TABLE shop.orders (id INT PRIMARY KEY, visits INT)");
  await control.write("topology.yaml", { master_servers: on(a), worker_servers: on(a) });
  await control.write("source.yaml", { "source-id": "one", from: await expose(source) });
  await control.write("task.yaml", {
    name: "shop",
    "task-mode": "all",
    "target-database": await expose(target),
    "mysql-instances": [{ "source-id": "one", "block-allow-list": "shop" }],
    "block-allow-list": { shop: { "do-dbs": ["shop"] } },
  });
  await control.tiup(`dm deploy live ${oldVersion} topology.yaml -y -i ${hosts.keyFile}`);
  await control.tiup("dm start live");
  await control.tiup(`dmctl --master-addr ${a}:8261 operate-source create source.yaml`);
  await control.tiup(`dmctl --master-addr ${a}:8261 start-task task.yaml`);

  let lastId = 0;
  const rowsOf = (server: DatabaseServer) => server.sql("SELECT * FROM shop.orders ORDER BY id");
  const whileWriting = async (line: string) => {
    const firstId = lastId;
    const command = control.tiup(`${line} -y`);
    while ((await Promise.race([command, world.clock.sleep(20)])) === undefined) {
      await writer.query(`INSERT INTO shop.orders VALUES (${++lastId}, 0)`);
      await writer.query(`UPDATE shop.orders SET visits = visits + 1 WHERE id = ${Math.ceil(lastId / 2)}`);
    }
    expect(lastId).toBeGreaterThan(firstId);
    await expect.poll(() => rowsOf(target), { ...patiently, message: line }).toEqual(await rowsOf(source));
  };
  const program = "~tidb/deploy/dm-worker-8262/bin/dm-worker/dm-worker";
  await whileWriting(`dm scale-out live ${await control.write("masters.yaml", { master_servers: on(b, c) })} -i ${hosts.keyFile}`);
  await whileWriting(`dm upgrade live ${newVersion}`);
  const patch = await control.patchOf("dm-worker/dm-worker", `${await hosts.on(a, `cat ${program}`)}# hotfix\n`);
  await whileWriting(`dm patch live ${patch} -R dm-worker --overwrite`);
  await whileWriting(`dm scale-out live ${await control.write("worker.yaml", { worker_servers: on(b) })}`);
  expect(await hosts.on(b, `cat ${program}`)).toContain("# hotfix");
  await whileWriting("dm reload live");
  await whileWriting(`dm scale-in live -N ${a}:8261,${a}:8262,${c}:8261`);
  expect(await control.statuses("dm", "live")).toEqual({ [`${b}:8261`]: "Healthy|L", [`${b}:8262`]: "Bound" });

  await control.tiup(`dmctl --master-addr ${b}:8261 config export --path saved`);
  await control.tiup("dm destroy live -y");
  await writer.query("DELETE FROM shop.orders WHERE id % 7 = 0");
  await control.tiup(`dm deploy live ${oldVersion} topology.yaml -y -i ${hosts.keyFile}`);
  await control.tiup("dm start live");
  await control.tiup(`dmctl --master-addr ${a}:8261 config import --path saved`);
  await expect.poll(() => rowsOf(target), patiently).toEqual(await rowsOf(source));
});
