import { parseYaml } from "@skein/base";
import { describe, expect, test } from "vitest";
import { withFields, withoutInstances, withPlatforms } from "./change.ts";
import { checkConflicts } from "./conflicts.ts";
import { completeTopology, homeOf } from "./defaults.ts";
import { exportersOf, instancesOf, versionOf } from "./instances.ts";
import { formatMeta, formatTopology, parseMeta } from "./meta.ts";
import { parseEdited, parseScaleOut, parseTopology } from "./parse.ts";
import { mergeSettings } from "./settings.ts";
import { formatTemplate } from "./template.ts";
import { checkClusterName, checkDeployable } from "./validate.ts";

const home = homeOf("tidb");
const dm = (...lines: string[]) => parseTopology("dm", lines.join("\n"), "t.yaml");
const cluster = (...lines: string[]) => parseTopology("cluster", lines.join("\n"), "t.yaml", { checkLabels: true });
const master = "master_servers: [{host: a}]";
const pd = "pd_servers: [{host: a}]";

describe("defaults", () => {
  test.each([
    ["", "", [`${home}/deploy/pd-2379`, `${home}/deploy/pd-2379/data`, `${home}/deploy/pd-2379/log`]],
    ["deploy_dir: /d/, data_dir: /v, log_dir: /l", "client_port: 7", ["/d/pd-7", "/v/pd-7", "/l/pd-7"]],
    ["deploy_dir: /d, data_dir: v, log_dir: l", "", ["/d/pd-2379", "/d/pd-2379/v", "/d/pd-2379/l"]],
    [
      "deploy_dir: /d, data_dir: /v",
      "deploy_dir: own, data_dir: 'x,y', log_dir: ''",
      [`${home}/own`, `${home}/own/x,y`, `${home}/own/log`],
    ],
  ])("directories with global {%s} and own {%s}", (global, own, expected) => {
    const instances = instancesOf(cluster(`global: {${global}}`, `pd_servers: [{host: a, ${own}}]`));
    expect(instances.flatMap(({ deployDir, dataDirs, logDir }) => [deployDir, ...dataDirs, logDir])).toEqual(expected);
  });

  test("instances come in start order, with names, ports and units", () => {
    const topology = dm("global: {ssh_port: 2222, log_dir: /logs}", "worker_servers: [{host: '::1', manage_host: m, ssh_port: 0}]", master);
    expect(instancesOf(topology)).toMatchObject([
      { id: "a:8261", name: "dm-a-8261", ports: [8261, 8291], unit: "dm-master-8261.service", logDir: "/logs" },
      { id: "[::1]:8262", manageHost: "m", sshPort: 2222, logDir: "/logs" },
    ]);
  });

  test("DM has exporters only on request, a region store unless a host opts out", () => {
    expect(exportersOf(dm(master))).toEqual([]);
    for (const topology of [dm(master, "monitored: {}"), cluster(pd, "tikv_servers: [{host: a}, {host: b, ignore_exporter: Yes}]")])
      expect(exportersOf(topology).map(({ id }) => id)).toEqual(["a:9100", "a:9115"]);
  });

  test("a component's own version and source win", () => {
    const own = ["component_versions: {tikv: v2}", "component_sources: {tikv: fork}"];
    const topology = cluster(...own, pd, "tikv_servers: [{host: a}, {host: b, source: mine}]", "alertmanager_servers: [{host: a}]");
    const packages = instancesOf(topology).map((one) => `${one.source}:${versionOf({ user: "", version: "v1", topology }, one)}`);
    expect(packages).toEqual(["pd:v1", "fork:v2", "mine:v2", "alertmanager:"]);
  });
});

test.each([
  ["", "a", true],
  ["", "127.0.0.1", true],
  ["trusted_network: false", "a", true],
  ["trusted_network: true", "a", false],
  ["trusted_network: true, enable_tls: false", "a", false],
  ["enable_tls: false", "127.0.0.2", false],
])("a new cluster with global {%s} on host %s has TLS: %s", (global, host, hasTls) => {
  const topology = dm(`global: {${global}}`, `master_servers: [{host: ${host}}]`);
  const stored = parseMeta("dm", formatMeta({ user: "tidb", version: "v1", topology }), "meta.yaml").topology;
  for (const each of [topology, stored, parseEdited(stored, formatTopology(stored), "e")])
    expect(each.global.enable_tls ?? false).toBe(hasTls);
});

test("anchors, CRLF, empty sections and unquoted text are read as meant", () => {
  const text =
    "---\r\nserver_configs:\r\n  master:\r\nmaster_servers:\r\n- &m {host: a, name: 007, arch: X86_64, numa_node: 0}\r\n- {<<: *m, host: b, name: no}\r\nworker_servers:\r\n";
  const topology = dm(text);
  expect(topology.servers.map(({ spec }) => [spec.name, spec.arch, spec.numa_node])).toEqual([
    ["007", "amd64", "0"],
    ["no", "amd64", "0"],
  ]);
  expect(formatTopology(topology)).toContain('name: "no"');
});

test("a number in quotes is that number", () => {
  const layout = 'global: {ssh_port: "2222"}\nmaster_servers: [{host: a, port: "9261", peer_port: "0"}]';
  expect(instancesOf(dm(layout))).toMatchObject([{ sshPort: 2222, ports: [9261, 8291] }]);
  expect(() => dm('master_servers: [{host: a, port: "70000"}]')).toThrow(/port: 70000 /);
  expect(() => dm('master_servers: [{host: a, port: "82x"}]')).toThrow(/not a whole number/);
});

test.each([
  ["master_servers:\n  - host: a\n    prot: 1", /t.yaml:3: master_servers\[0\].prot: unknown key; did you mean port/],
  [
    "master_servers:\n  - host: a\n    port: 70000\n  - port: 1",
    /:3: master_servers\[0\].port: 70000 .*\n.*:4: master_servers\[1\].host: is required/,
  ],
  ["master_servers:\n  host: a", /:1: master_servers: .* is not a list/],
  ["master_servers: [a]", /"a" is not a mapping/],
  ["master_servers: [{host: 'a:8261'}]", /"a:8261" is not a host name/],
  ["master_servers: [{host: -x}]", /"-x" is not a host name/],
  ['master_servers: [{host: a, deploy_dir: "/d\\nx"}]', /deploy_dir: .* contains a line break/],
  ["master_servers: [{host: a, data_dir: /var/lib/x/..}]", /data_dir: \/var\/lib holds other files/],
  ["master_servers: [{host: a, deploy_dir: .}]", /deploy_dir: .*tidb holds other files/],
  ["master_servers: [{host: a, name: m}, {host: b, name: m}]", /\[1\].name: "m" is already the name of dm-master a:8261/],
  [
    `${master}\nworker_servers: [{host: A, port: 8291}]`,
    /:2: worker_servers\[0\].port: 8291 conflicts with peer_port 8291 of dm-master a:8261/,
  ],
  [`${master}\nmonitored: {node_exporter_port: 8261}`, /8261 conflicts with node_exporter_port/],
  ["master_servers: [{host: a, data_dir: /v}]\nworker_servers: [{host: a, log_dir: /v/l}]", /log_dir: \/v\/l conflicts with data_dir \/v/],
  ["master_servers: [{host: a, arch: arm64}]\nworker_servers: [{host: a, arch: amd64}]", /arch: is amd64, but arm64/],
  [`${master}\nserver_configs: {dm-worker: {a: 1}}`, /did you mean worker/],
  [`${master}\ngrafana_servers: [{host: a}]`, /needs an entry in monitoring_servers/],
  [`${master}\ngrafana_servers: [{host: a, password: [secret]}]`, /password: must be one line of text; put it in quotes,/],
  [`${master}\nmonitoring_servers: [{host: a, rule_dir: rules}]`, /"rules" is not an absolute path/],
  [`${master}\nglobal: {resource_control: {memory_limit: 2GB}}`, /"2GB" is not a systemd size/],
  [
    "global: {enable_tls: no}\nmaster_servers: [{host: localhost}, {host: 127.example}]",
    /:1: global.enable_tls: .*`trusted_network: true`/,
  ],
  [`${master}\nglobal: {enable_tls: true, trusted_network: true}`, /:2: global.trusted_network: means no TLS/],
  [`${master}\n${master}`, /t.yaml:2: /],
  [pd, /belongs in a topology for `tiup cluster`/],
  ["", /has no instances/],
])("refuses %j", (text, message) => {
  expect(() => dm(text)).toThrow(message);
  expect(() => dm(text)).toThrow("code=80100");
});

test("stores need labels that the placement drivers know", () => {
  const store = "tikv_servers: [{host: a, config: {server.labels: {rack: 01}}}]";
  const { servers } = cluster("server_configs: {pd: {replication: {location-labels: [rack]}}}", pd, store);
  expect(servers[1]?.spec.config).toEqual({ "server.labels": { rack: "01" } });
  expect(() => cluster(pd, store)).toThrow('label "rack" is not in replication.location-labels');
  expect(() => cluster(pd, "tikv_servers: [{host: a}, {host: a, port: 1, status_port: 2}]")).toThrow("several stores share a");
  expect(() => cluster("pd_servers: [{host: a, config: {replication.location-labels: []}}]")).toThrow("move it to server_configs.pd");
});

test("dotted and nested settings merge", () => {
  const merged = mergeSettings({ "a.b": 1, a: { "c.d": [1], e: 1 } }, { "a.c": { d: [2] }, "server.labels": { "k8s.io/zone": "z" } });
  expect(merged).toEqual({ a: { b: 1, c: { d: [2] }, e: 1 }, server: { labels: { "k8s.io/zone": "z" } } });
});

test("servers that Skein does not ship are read but not deployed", () => {
  const instances = instancesOf(
    cluster(pd, "tiflash_servers: [{host: a, data_dir: '/v1, /v2', http_port: 8123}]", "cdc_servers: [{host: a, tz: UTC}]"),
  );
  expect(instances[1]).toMatchObject({ id: "a:9000", dataDirs: ["/v1", "/v2"] });
  expect(() => checkDeployable(instances)).toThrow("tiflash_servers, cdc_servers");
  expect(instancesOf(cluster(pd, "tikv_worker_servers: [{host: a}]"))[1]).toMatchObject({ unit: "tikv-worker-19000.service" });
});

test.each(["", "..", "a/b", "a b"])("%j is no cluster name", (name) => {
  expect(() => checkClusterName(name)).toThrow("code=80105");
});

test("clusters of either kind cannot share a port or a directory", () => {
  const others = [{ name: "first", topology: dm("global: {deploy_dir: /one}", master) }];
  expect(() => checkConflicts(dm(master), others)).toThrow(/port 8261 of dm-master a:8261 conflicts .* in cluster first/);
  expect(() => checkConflicts(cluster("pd_servers: [{host: x, manage_host: a, data_dir: /one}]"), others)).toThrow("data_dir /one of pd");
  expect(() => checkConflicts(cluster("global: {deploy_dir: /one}", pd), others)).not.toThrow();
});

describe("a stored cluster", () => {
  const text = `user: tidb
dm_version: v7.5.0
topology:
    global: {deploy_dir: /d, later: 1}
    monitored: {deploy_dir: deploy/monitor-9100, log_dir: deploy/monitor-9100/log}
    server_configs: {master: {big: 18446744073709551615}}
    master_servers: [{host: a, later: [2]}]
    worker_servers: [{host: a, name: same}, {host: b, name: same}]
    later_servers: [{host: c}]
`;
  const meta = parseMeta("dm", text, "meta.yaml");

  test("keeps what this version does not know", () => {
    expect(meta.topology.monitored?.log_dir).toBe(`${home}/deploy/monitor-9100/log`);
    expect(parseMeta("dm", formatMeta(meta), "meta.yaml")).toEqual(meta);
    expect(parseYaml(formatTopology(meta.topology), "")).toMatchObject({
      global: { later: 1 },
      server_configs: { master: { big: 2n ** 64n - 1n } },
      master_servers: [{ later: [2] }],
      later_servers: [{ host: "c" }],
    });
    expect(() => parseMeta("cluster", text, "meta.yaml")).toThrow(/code=80101.*tidb_version: is required/s);
  });

  test("can be edited in spite of its unknown keys, but takes no new ones", () => {
    const stored = formatTopology(meta.topology);
    expect(parseEdited(meta.topology, stored, "e")).toEqual(meta.topology);
    expect(() => parseEdited(meta.topology, `${stored}sever_configs: {}`, "e")).toThrow("sever_configs: unknown key");
  });

  test("scales out with its own defaults, in spite of an old violation", () => {
    const { merged, added, ignored } = parseScaleOut(meta.topology, "global: {deploy_dir: /x}\nmaster_servers: [{host: b}]", "s.yaml");
    expect(instancesOf(merged).map(({ id }) => id)).toEqual(["a:8261", "b:8261", "a:8262", "b:8262"]);
    expect([added.map(({ deployDir }) => deployDir), ignored]).toEqual([["/d/dm-master-8261"], ["global"]]);
    expect(() => parseScaleOut(meta.topology, "master_servers: [{host: b, port: 8262}]", "s.yaml")).toThrow(
      "s.yaml:1: master_servers[0].port",
    );
    expect(() => parseScaleOut(meta.topology, master, "s.yaml")).toThrow("8261 conflicts");
  });

  test("records platforms, patches and removals", () => {
    const detected = withPlatforms(meta.topology, new Map([["a", { os: "Linux", arch: "aarch64" }]]));
    expect(instancesOf(withoutInstances(withFields(detected, ["a:8261"], { patched: true }), ["a:8262"]))).toMatchObject([
      { id: "a:8261", os: "linux", arch: "arm64", patched: true },
      { id: "b:8262", arch: "", patched: false },
    ]);
  });
});

describe("editing", () => {
  const before = completeTopology("dm", { master_servers: ["a", "b"].map((host) => ({ host, port: 8261, peer_port: 8291 })) });

  test("may change settings, limits and the order", () => {
    const text =
      "server_configs: {master: {x: 1}}\nmaster_servers: [{host: b, ssh_port: 2, patched: false}, {host: a, resource_control: {cpu_quota: 50%}}]";
    expect(instancesOf(parseEdited(before, text, "e")).map(({ sshPort }) => sshPort)).toEqual([2, 22]);
  });

  test.each([
    ["master_servers:\n- host: a\n- host: b\n  port: 1", "e:4: master_servers[1].port: changed from 8261 to 1"],
    ["master_servers: [{host: b}]", "a:8261 was removed"],
    ["master_servers: [{host: a}, {host: b}, {host: b}]", "b:8261 was added"],
    ["global: {enable_tls: on}", "global.enable_tls: changed from unset to true"],
    ["monitored: {}", "monitored: was added"],
  ])("refuses %j", (text, message) => {
    expect(() => parseEdited(before, text, "e")).toThrow(message);
  });
});

test.each([
  ["dm", "minimal", 9],
  ["dm", "full", 9],
  ["dm", "local", 5],
  ["cluster", "full", 10],
  ["cluster", "multi-dc", 10],
] as const)("the %s template %s is valid, also with its keys uncommented", (kind, style, count) => {
  const text = formatTemplate(kind, { style });
  for (const variant of [text, text.replaceAll(/^( +)# /gm, "$1")])
    expect(parseTopology(kind, variant, "t", { checkLabels: true }).servers).toHaveLength(count);
});
