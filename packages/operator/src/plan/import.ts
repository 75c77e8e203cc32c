/** What an import from DM-Ansible adds to a deployment. */
import { posix } from "node:path";
import { quote } from "../remote/quote.ts";
import { textOf } from "../render/scene.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance, Texts, Topology } from "../topology/types.ts";
import { jobOn, jobsByHost, type Stage, shell, targetOf } from "./plan.ts";
import { systemdOf, unitFileOf } from "./systemd.ts";

/** Copies what the installation overwrites. A copy is never replaced, so repeating this keeps the originals. */
export function keepOriginalsStage(topology: Topology): Stage {
  const workerFiles = ["bin/dm-worker", "conf/dm-worker.toml", "scripts/run_dm-worker.sh"];
  const keep = (instance: Instance) => {
    const { role, deployDir } = instance;
    // Only workers stay in the directory that DM-Ansible made; the others get a new one below it.
    const folder = `${role === "dm-worker" ? deployDir : posix.dirname(deployDir)}/dm-ansible-backup`;
    const files = role === "dm-worker" ? workerFiles.map((file) => quote(`${deployDir}/${file}`)) : [];
    return shell(
      `copy the old files of ${role} to ${folder}`,
      `mkdir -p -m 700 ${quote(folder)}; cd ${quote(folder)}`,
      `for file in ${[unitFileOf(systemdOf(topology), instance), ...files].join(" ")}; do`,
      '  if [ -f "$file" ] && [ ! -e "${file##*/}" ]; then cp "$file" partial; sync partial; mv partial "${file##*/}"; fi',
      "done",
    );
  };
  const jobs = jobsByHost(instancesOf(topology), (here) => ({
    target: { ...targetOf(here[0]), firstLogin: "plain" },
    steps: here.map(keep),
  }));
  return { title: "Keep the files of DM 1.0", jobs };
}

export function writeSourcesStage(topology: Topology, sources: Texts): Stage {
  const jobs = instancesOf(topology).flatMap((master) => {
    const folder = textOf(master, "v1_source_path");
    if (folder === undefined) return [];
    const writes = Object.entries(sources).map(([name, text]) => `printf %s ${quote(text)} > ${quote(`${folder}/${name}`)}`);
    const about = `write ${Object.keys(sources).join(", ")} in ${folder}`;
    return jobOn(master, [shell(about, `umask 077; mkdir -p ${quote(folder)}`, ...writes, `sync ${quote(folder)}/*`)]);
  });
  return { title: "Give the sources to the master", jobs };
}
