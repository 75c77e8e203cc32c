/** The clusters of one kind on the control machine. A cluster exists if its folder holds a meta.yaml. */
import { join } from "node:path";
import { decodeText, nearestWord, type World } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { formatMeta, parseMeta } from "../topology/meta.ts";
import type { Kind, Meta } from "../topology/types.ts";
import { checkClusterName } from "../topology/validate.ts";
import { operationFile, readJournal } from "./journal.ts";

export interface Cluster {
  readonly name: string;
  readonly folder: string;
  readonly meta: Meta;
}

export interface ClusterStore {
  /** Throws if the name is not valid. */
  folderOf(name: string): string;
  names(): Promise<string[]>;
  /** Deployments that have begun and are not clusters yet. */
  unfinishedNames(): Promise<string[]>;
  exists(name: string): Promise<boolean>;
  load(name: string): Promise<Cluster>;
  /** Keeps the previous file in `backup/`. */
  save(name: string, meta: Meta): Promise<void>;
  remove(name: string): Promise<void>;
}

const backupCountMax = 100;

export const keyFileOf = (cluster: Pick<Cluster, "folder">): string => join(cluster.folder, "ssh", "id_rsa");

export const nextKeyFileOf = (cluster: Pick<Cluster, "folder">): string => `${keyFileOf(cluster)}.next`;

export function openClusterStore({ disk, clock }: World, kind: Kind, storage: string): ClusterStore {
  const root = join(storage, "clusters");
  const folderOf = (name: string) => {
    checkClusterName(name);
    return join(root, name);
  };
  const fileOf = (name: string) => join(folderOf(name), "meta.yaml");
  const exists = async (name: string) => (await disk.stat(fileOf(name))) !== null;
  const backUp = async (name: string) => {
    const folder = join(folderOf(name), "backup");
    await disk.makeFolder(folder);
    await disk.writeFileAtomic(join(folder, `meta-${new Date(clock.nowMs()).toISOString()}.yaml`), await disk.readFile(fileOf(name)));
    const own = (await disk.list(folder)).filter((file) => /^meta-.*\.\d{3}Z\.yaml$/.test(file));
    for (const file of own.slice(0, -backupCountMax)) await disk.remove(join(folder, file));
  };
  const namesWith = async (file: string) => {
    const found: string[] = [];
    for (const name of (await disk.stat(root)) === null ? [] : await disk.list(root))
      if ((await disk.stat(join(root, name, file))) !== null) found.push(name);
    return found;
  };
  const names = () => namesWith("meta.yaml");
  const missing = async (name: string) => {
    // A deploy saves the metadata last.
    const journal = await readJournal(disk, folderOf(name));
    if (journal !== null) return operationErrors.unfinished([name, journal.command]);
    const error = operationErrors.noCluster([kind, name]);
    const otherKind = kind === "dm" ? "cluster" : "dm";
    if ((await disk.stat(join(storage, "..", otherKind, "clusters", name, "meta.yaml"))) !== null)
      return error.with({ workaround: `It belongs to \`tiup ${otherKind}\`.` });
    const meant = nearestWord(name, await names());
    return meant === null ? error : error.with({ workaround: `Did you mean \`${meant}\`?` });
  };
  return {
    folderOf,
    exists,
    names,
    unfinishedNames: async () => {
      const saved = new Set(await names());
      return (await namesWith(operationFile)).filter((name) => !saved.has(name));
    },
    load: async (name) => {
      if (!(await exists(name))) throw await missing(name);
      return {
        name,
        folder: folderOf(name),
        meta: parseMeta(kind, decodeText(await disk.readFile(fileOf(name)), fileOf(name)), fileOf(name)),
      };
    },
    save: async (name, meta) => {
      try {
        await disk.makeFolder(folderOf(name));
        if (await exists(name)) await backUp(name);
        await disk.writeFileAtomic(fileOf(name), formatMeta(meta));
      } catch (error) {
        throw operationErrors.saveFailed([fileOf(name)], error);
      }
    },
    remove: async (name) => {
      // First, so that an interruption cannot leave a cluster without its keys.
      await disk.remove(fileOf(name));
      await disk.remove(folderOf(name), { recursive: true });
    },
  };
}
