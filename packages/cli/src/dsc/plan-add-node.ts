/** The steps of adding a node as a plan. Every step first looks at what is already done, in either direction. */
import { posix } from "node:path";
import { type Job, type Plan, quote, type ShellStep, type Stage } from "@skein/operator";
import { type Addition, type FileContent, type GroupType, groupTypes } from "@skein/shared-disk";
import type { NewHost } from "./check-new-host.ts";
import { asmWord, noServerRuns, replaceFunction, replaceLine, toolStep } from "./scripts.ts";
import type { SurveyedCluster } from "./survey.ts";

interface Scene {
  readonly cluster: SurveyedCluster;
  readonly newHost: NewHost;
  readonly addition: Addition;
}

export function planAddNode(cluster: SurveyedCluster, newHost: NewHost, addition: Addition): Plan {
  const scene = { cluster, newHost, addition };
  return [
    ...logStages(scene),
    ownFilesStage(scene),
    peerFilesStage(scene),
    registryStage(scene),
    admissionStage(scene),
    startStage(scene),
    monitorStage(scene),
  ];
}

function jobOn({ target }: NewHost, steps: readonly ShellStep[], undo?: readonly ShellStep[]): Job {
  return { label: target.manageHost, target, steps, ...(undo && { undo }) };
}

/** `is_admitted` tests for this very node, so that an undo never removes one that somebody else has added meanwhile. */
function clusterStep({ cluster, addition }: Scene, host: NewHost, about: string, ...lines: string[]): ShellStep {
  const isNamed = `sed 's/ //g' | grep -qxF ${quote(`DCR_EP_HOST=${addition.endpoints.ASM.host}`)}`;
  const tests = [
    `is_admitted() { monitor 'show config'; echo "$out" | ${isNamed}; }`,
    `is_written() { out=$(exported) || fail "$out"; echo "$out" | ${isNamed}; }`,
  ];
  return { ...toolStep(host, about, cluster.functions, replaceFunction, ...tests, ...lines), costMs: 1000 };
}

function logStages(scene: Scene): Stage[] {
  const { model } = scene.cluster;
  const { logStatement, seqno } = scene.addition;
  if (logStatement === null) return [];
  const drop = `alter database drop node logfile ${seqno}`;
  const create = clusterStep(scene, model, `run: ${logStatement}`, `sql ${quote(logStatement)}`);
  const undo = clusterStep(scene, model, `run: ${drop}`, `out=$(sql ${quote(drop)}) || [[ $out = *'[-11805]'* ]] || fail "$out"`);
  return [{ title: "Create the redo log", jobs: [jobOn(model, [create], [undo])], undoIsCleanup: true }];
}

/** The steps that write the files which differ, and those that put them back after `beforeUndo`. */
function fileSteps(scene: Scene, host: NewHost, files: readonly FileContent[], ...beforeUndo: string[]): [ShellStep[], ShellStep[]] {
  const changes = files
    .map(({ path, bytes }) => ({ path, before: host.contents.get(path) ?? null, after: bytes }))
    .filter(({ before, after }) => before === null || Buffer.compare(before, after) !== 0);
  const paths = changes.map(({ path }) => path).join(", ") || "nothing";
  return [
    [clusterStep(scene, host, `write ${paths}`, ...changes.map(({ path, before, after }) => replaceLine(path, before, after)))],
    [
      clusterStep(
        scene,
        host,
        `restore ${paths}`,
        ...beforeUndo,
        ...changes.map(({ path, before, after }) => replaceLine(path, after, before)),
      ),
    ],
  ];
}

/** Without its sections in their files, the other nodes could not start again. */
const requireRemoved = "if is_admitted; then fail 'the node is still in the cluster; remove it with shrink node in dmcssm'; fi";

function ownFilesStage(scene: Scene): Stage {
  const { newHost, addition } = scene;
  const awaitExit = `for _ in $(seq 100); do ${noServerRuns} && break; sleep 0.1; done`;
  const removeFolder = `rmdir ${quote(posix.dirname(addition.dmIni))} 2>/dev/null || true`;
  const [write, restore] = fileSteps(scene, newHost, addition.ownFiles, requireRemoved, awaitExit);
  const undo = restore.map((step) => ({ ...step, script: `${step.script}\n${removeFolder}` }));
  return { title: "Configure the new node", jobs: [jobOn(newHost, write, undo)], undoIsCleanup: true };
}

function peerFilesStage(scene: Scene): Stage {
  const { cluster, addition } = scene;
  const jobs = cluster.members.map((member) => {
    const files = [...(addition.peerFiles.get(member.files.seqno) ?? []), ...(member === cluster.model ? [addition.registryFile] : [])];
    return jobOn(member, ...fileSteps(scene, member, files, requireRemoved));
  });
  return { title: "Add it to the files of the other nodes", jobs };
}

const extendCommand = ({ cluster }: Scene) => `extend dcrdisk ${cluster.disks.map(asmWord).join(", ")}`;
const extendStatement = (scene: Scene) => `${extendCommand(scene)} from ${asmWord(scene.addition.registryFile.path)}`;

function registryStage(scene: Scene): Stage {
  const { model } = scene.cluster;
  const [command, statement] = [extendCommand(scene), extendStatement(scene)];
  const extend = clusterStep(scene, model, `run: ${statement}`, `asmcmd ${quote(statement)}`);
  const cancel = clusterStep(scene, model, `run: ${command} cancel`, `if is_written; then asmcmd ${quote(`${command} cancel`)}; fi`);
  return { title: "Write it to the DCR", jobs: [jobOn(model, [extend], [cancel])], isEssential: true };
}

function admissionStage(scene: Scene): Stage {
  const { model } = scene.cluster;
  const command = `shrink node ${scene.addition.seqno}`;
  // The `shrink node` of an interrupted rollback has taken the node out of the DCR as well.
  const rewrite = `is_written || asmcmd ${quote(extendStatement(scene))}`;
  const extend = clusterStep(scene, model, "run: extend node", `is_admitted || { ${rewrite}; monitor 'extend node'; }`);
  const shrink = clusterStep(scene, model, `run: ${command}`, `if is_admitted; then monitor '${command}'; fi`);
  return { title: "Admit it to the cluster", jobs: [jobOn(model, [extend], [shrink])], isEssential: true };
}

/** One job, so that a resumed command starts whatever has ended meanwhile. There is no undo: `shrink node` stops them in order. */
function startStage(scene: Scene): Stage {
  const steps = groupTypes.map((type) => startStep(scene, type));
  return { title: "Start its servers", jobs: [jobOn(scene.newHost, steps)] };
}

function startStep(scene: Scene, type: GroupType): ShellStep {
  const { cluster, newHost, addition } = scene;
  const { name } = addition.endpoints[type];
  const program = { CSS: "dmcss", ASM: cluster.config.diskLoadPath === "" ? "dmasmsvr" : "dmasmsvrm", DB: "dmserver" }[type];
  const words = [program, ...(type === "DB" ? [`path=${addition.dmIni}`] : []), `dcr_ini=${addition.dcrIni}`, "-noconsole"];
  const folder = posix.dirname(addition.dcrIni);
  const step = clusterStep(
    scene,
    newHost,
    `start ${words.join(" ")}`,
    `cd ${quote(folder)}; mkdir -p log; console=log/${quote(name)}.out`,
    // With auto restart, dmcss may have started it already.
    `if [ -z "$(pids_of '${program}m?')" ]; then`,
    '  : >"$console"',
    `  setsid env -u LANG -u LC_ALL ${newHost.environment.map(quote).join(" ")} "$run" ${words.map(quote).join(" ")} >"$console" 2>&1 </dev/null 9<&- &`,
    "  child=$!",
    `  while kill -0 "$child" 2>/dev/null && ! grep -qsE 'DMCSS IS READY|EP REAL OPEN' "$console"; do sleep 0.1; done`,
    "fi",
    `until monitor show; grep -qE ${quote(` ${name.replaceAll("$", "[$]")} .* OPEN +WORKING +OK +TRUE`)} <<<"$out"; do`,
    `  [ -n "$(pids_of '${program}m?')" ] || fail "it has exited: $(tail -n 1 "$console")"`,
    "  sleep 0.3",
    "done",
  );
  return { ...step, costMs: 2000 };
}

/** A monitor finds the new node by itself as long as an old one runs, so a failure here is no reason to remove the node. */
function monitorStage(scene: Scene): Stage {
  const jobs = scene.cluster.members.flatMap((member) => {
    const files = scene.addition.monitorFiles.get(member.files.seqno) ?? [];
    return files.length === 0 ? [] : [jobOn(member, fileSteps(scene, member, files)[0])];
  });
  return { title: "Add it to dmcssm.ini", jobs, tolerates: "failures", commits: true };
}
