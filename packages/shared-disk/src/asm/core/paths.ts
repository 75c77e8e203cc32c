import { errors } from "../../errors.ts";
import { asmErrors } from "../errors.ts";
import type { Catalog, Entry } from "./catalog.ts";

const pathBytesMax = 256;

/** `+GROUP/a/b`, or `+` for the root. Only the group's name ignores letter case. */
export function resolvePath(written: string, folder = "+"): string {
  const names: string[] = [];
  for (const name of (/^[+/\\]/.test(written) ? written : `${folder}/${written}`).slice(1).split(/[/\\]/)) {
    if (name === "..") names.pop();
    else if (name !== "" && name !== ".") names.push(names.length === 0 ? name.toUpperCase() : name);
  }
  const path = `+${names.join("/")}`;
  if (new TextEncoder().encode(path).length > pathBytesMax) throw asmErrors.pathTooLong(path);
  return path;
}

export const groupNameOf = (path: string): string => path.slice(1).replace(/\/.*/s, "");
export const parentOf = (path: string): string => resolvePath("..", path);
export const isWithin = (path: string, folder: string): boolean => folder === "+" || `${path}/`.startsWith(`${folder}/`);

export function findEntry({ entries }: Pick<Catalog, "entries">, path: string): Entry | undefined {
  return entries.find((entry) => entry.path === path);
}

export function fileOf(catalog: Catalog, path: string): Entry {
  const entry = findEntry(catalog, path);
  if (entry === undefined) throw errors.notFound(path);
  if (entry.isFolder) throw asmErrors.isFolder(path);
  return entry;
}

/** Adds missing parents too. A folder may exist already. */
export function addEntry(catalog: Catalog, path: string, isFolder: boolean, createdMs: number): void {
  if (/[*?\p{Cc}]/u.test(path)) throw asmErrors.badName(path);
  const existing = findEntry(catalog, path);
  if (isFolder && existing?.isFolder) return;
  if (existing) throw isFolder ? asmErrors.notFolder(path) : asmErrors.exists(path);
  if (path.includes("/")) addEntry(catalog, parentOf(path), true, createdMs);
  catalog.entries.push({ path, isFolder, createdMs, sizeBytes: 0, runs: [] });
}
