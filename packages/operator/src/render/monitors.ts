/** Alertmanager and the exporters. */
import { addressOf } from "../topology/instances.ts";
import { formatYaml } from "../topology/meta.ts";
import type { Instance } from "../topology/types.ts";
import { flags, generatedNotice, type Launch, listenAddress, type Scene, textOf } from "./scene.ts";

const silentRouting = { route: { receiver: "blackhole", group_by: ["env", "alertname", "instance"] }, receivers: [{ name: "blackhole" }] };
const probes = formatYaml({ modules: { tcp_connect: { prober: "tcp" }, http_2xx: { prober: "http" }, icmp: { prober: "icmp" } } });

export function launchAlertmanager(scene: Scene, instance: Instance): Launch {
  const gossipAddress = ({ host, spec }: Instance) => addressOf(host, spec.cluster_port as number);
  const peers = scene.all("alertmanager").map((peer) => `--cluster.peer=${gossipAddress(peer)}`);
  const options = {
    "config.file": "conf/alertmanager.yml",
    "storage.path": instance.dataDirs[0],
    "web.listen-address": listenAddress(scene, instance),
    "web.external-url": `http://${instance.id}`,
    "cluster.listen-address": gossipAddress(instance),
  };
  const config = scene.inputs.files.get(textOf(instance, "config_file") ?? "") ?? generatedNotice + formatYaml(silentRouting);
  return { args: [...peers, ...flags(options, instance.spec.additional_args)], files: { "conf/alertmanager.yml": config } };
}

export function launchNodeExporter(scene: Scene, instance: Instance): Launch {
  const collectors = ["tcpstat", "mountstats", "meminfo_numa", "buddyinfo"].map((name) => `--collector.${name}`);
  return { args: [...flags({ "web.listen-address": listenAddress(scene, instance), "collector.vmstat.fields": "^.*" }), ...collectors] };
}

export function launchBlackboxExporter(scene: Scene, instance: Instance): Launch {
  return {
    args: flags({ "web.listen-address": listenAddress(scene, instance), "config.file": "conf/blackbox.yml" }),
    files: { "conf/blackbox.yml": generatedNotice + probes },
  };
}
