/** Finds what would keep the new node from starting, before the cluster hears of it. */
import { posix } from "node:path";
import { type HostSession, quote, shell, type Target } from "@skein/operator";
import type { Addition } from "@skein/shared-disk";
import { asmWord, exportFunction, type Installation, noServerRuns, toolStep } from "./scripts.ts";
import { type Member, readFile, type SurveyedCluster } from "./survey.ts";

export type NewHost = Omit<Member, "files">;

/** A host may be reached through NAT, so only an address that the operator has chosen is checked. */
export async function requireOwnAddress(session: HostSession, target: Target, address: string): Promise<void> {
  if (address === target.manageHost || !/^[\d.]+$/.test(address)) return;
  const routes = await session.look(target, shell("list its addresses", "cat /proc/net/fib_trie"));
  const own = new Set([...routes.matchAll(/([\d.]+)\n\s+\/32 host LOCAL/g)].map(([, each]) => each));
  if (own.has(address)) return;
  const known = [...own].filter((each) => !each?.startsWith("127.")).join(", ");
  throw new Error(`${address} is not an address of ${target.manageHost}, which has ${known}; correct --address. Nothing was changed.`);
}

export async function checkNewHost(session: HostSession, target: Target, cluster: SurveyedCluster, addition: Addition): Promise<NewHost> {
  const { model } = cluster;
  const installation: Installation = { root: model.root, environment: model.environment };
  const look = (at: Target, about: string, ...lines: string[]) => session.look(at, toolStep(installation, about, ...lines));
  const onBoth = (about: string, ...lines: string[]) => Promise.all([look(model.target, about, ...lines), look(target, about, ...lines)]);
  const refusal = (problem: string) => new Error(`cannot add ${target.manageHost}: ${problem}. Nothing was changed.`);

  await look(
    target,
    "check the new host",
    `${noServerRuns} || fail 'a dmcss, dmasmsvr or dmserver already runs there'`,
    ...addition.neededPaths.map((path) => `[ -r ${quote(path)} ] || fail ${quote(`the settings name ${path}, which is missing there`)}`),
    `for folder in ${[...new Set(addition.ownFiles.map(({ path }) => quote(posix.dirname(path))))].join(" ")}; do`,
    '  while [ ! -e "$folder" ]; do folder=$(dirname "$folder"); done',
    '  [ -w "$folder" ] || fail "$(id -un) cannot write to $folder"',
    "done",
  );
  const [build, newBuild] = await onBoth("read the version", "tool dmserver -V");
  if (build !== newBuild) throw refusal(`${model.root} holds another build than on ${model.target.manageHost}; see dmserver -V`);

  const folders = asmWord(addition.endpoints.ASM.loadPath || cluster.config.diskLoadPath);
  const [disks, newDisks] = (await onBoth("list the shared disks", `asmcmd ${quote(`listdisks ${folders}`)}`, 'echo "$out"')).map(
    usedDisksOf,
  );
  const missing = disks?.filter((name) => cluster.disksInGroups.includes(name) && !newDisks?.includes(name)) ?? [];
  if (missing.length > 0) throw refusal(`it cannot read and write the disks ${missing.join(", ")} in ${folders}`);
  const [registry, newRegistry] = await onBoth("export the DCR", exportFunction(cluster.disks), "exported");
  if (registry !== newRegistry) throw refusal(`its ${cluster.disks.join(", ")} belongs to another cluster`);

  const contents = await Promise.all(addition.ownFiles.map(async ({ path }) => [path, await readFile(session, target, path)] as const));
  return { ...installation, target, contents: new Map(contents) };
}

function usedDisksOf(listing: string): string[] {
  return [...listing.matchAll(/: USED ASMDISK, name:\[(.*?)\]/g)].map(([, name = ""]) => name);
}
