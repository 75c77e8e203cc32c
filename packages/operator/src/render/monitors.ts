/** Alertmanager and the exporters. */
import { addressOf, isLoopbackOnly } from "../topology/instances.ts";
import { formatYaml } from "../topology/meta.ts";
import type { Instance, Texts } from "../topology/types.ts";
import { clientTlsOf, flags, generatedNotice, type Launch, listenAddress, type Scene, textOf, urlOf } from "./scene.ts";

const silentRouting = { route: { receiver: "blackhole", group_by: ["env", "alertname", "instance"] }, receivers: [{ name: "blackhole" }] };
/** Anyone may ask for a probe. An HTTP probe would lend them this host's access to servers that trust their own machine. */
const probes = formatYaml({ modules: { tcp_connect: { prober: "tcp" } } });

export function launchAlertmanager(scene: Scene, instance: Instance): Launch {
  const gossipAddress = ({ host, spec }: Instance) => addressOf(host, spec.cluster_port as number);
  const peers = scene.all("alertmanager").map((peer) => `--cluster.peer=${gossipAddress(peer)}`);
  const { topology } = scene;
  const hasTls = topology.global.enable_tls === true;
  // Whoever reaches either port can silence every alert.
  const isPrivate = !hasTls && !topology.global.trusted_network && isLoopbackOnly(topology);
  const options = {
    "config.file": "conf/alertmanager.yml",
    "storage.path": instance.dataDirs[0],
    "web.listen-address": isPrivate ? instance.id : listenAddress(scene, instance),
    "web.external-url": urlOf(topology, instance.id),
    "cluster.listen-address": gossipAddress(instance),
    ...(hasTls && { "web.config.file": "conf/web.yml", "cluster.tls-config": "conf/gossip.yml" }),
  };
  const config = scene.inputs.files.get(textOf(instance, "config_file") ?? "") ?? generatedNotice + formatYaml(silentRouting);
  const files = { "conf/alertmanager.yml": config, ...(hasTls && alertmanagerTlsFiles(instance)) };
  return { args: [...peers, ...flags(options, instance.spec.additional_args)], files };
}

function alertmanagerTlsFiles(instance: Instance): Texts {
  const client = clientTlsOf(instance);
  const { ca_file, ...pair } = client;
  const tls_server_config = { ...pair, client_ca_file: ca_file, client_auth_type: "RequireAndVerifyClientCert" };
  return {
    "conf/web.yml": generatedNotice + formatYaml({ tls_server_config }),
    // Peers are called by IP address, which the certificate of a named host lacks. Every certificate has this name.
    "conf/gossip.yml": generatedNotice + formatYaml({ tls_server_config, tls_client_config: { ...client, server_name: "localhost" } }),
    "conf/amtool.yml": generatedNotice + formatYaml({ tls_config: client }),
  };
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
