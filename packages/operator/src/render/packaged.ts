/** Alert rules and dashboards come with placeholders for the cluster's name. */
import { quote } from "../remote/quote.ts";
import type { Texts } from "../topology/types.ts";

/** Valid in both JavaScript and `sed -E`. */
const placeholders = "ENV_LABELS_ENV|[$][{]DS_[A-Z0-9_-]*CLUSTER[}]|[$][{]DS_LIGHTNING[}]|test-cluster|Test-Cluster";

/** The user's own files, by their path in `folder`. */
export function namedFiles(cluster: string, files: Texts, folder: string): Texts {
  const pattern = new RegExp(placeholders, "g");
  return Object.fromEntries(Object.entries(files).map(([name, text]) => [`${folder}/${name}`, text.replace(pattern, () => cluster)]));
}

/** Shell lines that copy a package's files to `folder`. They run at every start, so the copies follow upgrades and rollbacks. */
export function copyPackaged(cluster: string, globs: readonly string[], folder: string): string[] {
  const substitution = `s/${placeholders}/${cluster.replaceAll(/[\\/&]/g, "\\$&")}/g`;
  return [
    "shopt -s nullglob extglob",
    `for file in ${globs.join(" ")}; do`,
    `    sed -E ${quote(substitution)} "$file" > "${folder}/\${file##*/}"`,
    "done",
  ];
}
