import { expect, test } from "vitest";
import { a, b, c, on, patiently, startControlMachine } from "./control-machine.ts";

test("a failed scale-out takes its stores back out, and prune removes a store that an unsafe recovery gave up", async () => {
  await using control = await startControlMachine(3);
  const { hosts, oldVersion } = control;
  const pdCtl = (line: string) => control.tiup(`ctl:${oldVersion} pd -u http://${a}:2379 ${line}`);
  const liveStores = async () => (JSON.parse(await pdCtl("store")) as { stores: { store: { id: number; address: string } }[] }).stores;
  await control.write("topology.yaml", { pd_servers: on(a), tikv_servers: on(a, b, c) });
  await control.tiup(`cluster deploy kv ${oldVersion} topology.yaml -y -i ${hosts.keyFile}`);
  await control.tiup("cluster start kv");
  expect(await control.attempt(`cluster scale-in kv -y -N ${c}:20160`)).toMatchObject({
    code: 1,
    output: expect.stringContaining("code=80316"),
  });

  // The hosts have no numactl, so the second store cannot start.
  const ports = { port: 20161, status_port: 20181 };
  await control.write("scale.yaml", {
    tikv_servers: [
      { host: a, ...ports },
      { host: b, ...ports, numa_node: "0" },
    ],
  });
  expect((await control.attempt("cluster scale-out kv scale.yaml -y --no-labels")).output).toMatch(/numactl.*was rolled back/s);
  const stores = (await liveStores()).map(({ store }) => store);
  expect(stores.map(({ address }) => address).sort()).toEqual([a, b, c].map((host) => `${host}:20160`));

  await hosts.crash(c);
  expect((await control.attempt(`cluster reload kv -y -N ${b}:20160 --wait-timeout 15`)).output).toContain("code=80315");
  const lost = stores.find(({ address }) => address.startsWith(c))?.id;
  await expect.poll(() => pdCtl(`unsafe remove-failed-stores ${lost}`), patiently).toContain("Success");
  await expect.poll(() => pdCtl("unsafe remove-failed-stores show"), patiently).toMatch(/recovery finished/i);
  expect(await control.attempt("cluster prune kv", { input: "y\n" })).toMatchObject({
    code: 0,
    output: expect.stringContaining("tombstone records stay"),
  });
  expect(await control.statuses("cluster", "kv")).toEqual({ [`${a}:2379`]: "Up|L", [`${a}:20160`]: "Up", [`${b}:20160`]: "Up" });
});
