import { define } from "@skein/base";

const operator = { class: "operator", scope: "internal", level: "medium" } as const;

export const topologyErrors = {
  invalid: define({
    ...operator,
    code: 80100,
    message: (problems: string) => `the topology is not valid:\n${problems}`,
    workaround: "Correct the file. `template --full` lists every key.",
  }),
  damagedMeta: define({
    ...operator,
    code: 80101,
    message: (problems: string) => `the cluster's metadata cannot be read:\n${problems}`,
    workaround: "Correct the file, or replace it with the newest copy from the backup folder next to it.",
  }),
  conflict: define({
    ...operator,
    code: 80102,
    message: (conflicts: string) => `the topology conflicts with an existing cluster:\n${conflicts}`,
    workaround: "Choose another port, directory or host. To share another cluster's exporters, set `ignore_exporter: true`.",
  }),
  immutable: define({
    ...operator,
    code: 80103,
    message: (changes: string) => `immutable field changed:\n${changes}`,
    workaround: "Undo these changes. Use scale-out and scale-in to add, move or remove instances.",
  }),
  foreignRole: define({
    ...operator,
    code: 80104,
    message: (sections: string) => `Skein cannot install or configure the servers in ${sections}`,
    workaround: "Use a topology without these sections.",
  }),
  clusterName: define({
    ...operator,
    code: 80105,
    message: (name: string) => `cluster name "${name}" is not valid`,
    workaround: "Use up to 128 letters, digits, `-`, `_` and `.`.",
  }),
  localFile: define({
    ...operator,
    code: 80106,
    message: (what: string, path: string) => `cannot read ${what} ${path}`,
    workaround: "Check the path and its permissions on the control machine.",
  }),
  certificate: define({
    ...operator,
    code: 80107,
    message: (folder: string) => `the certificate authority in ${folder} cannot be used`,
    workaround: "Restore ca.crt and its RSA key ca.pem from a backup.",
  }),
  ansible: define({
    ...operator,
    code: 80108,
    message: (place: string, problem: string) => `cannot import from DM-Ansible: ${place}: ${problem}`,
    workaround: "Check --dir and --inventory, and that the inventory describes the cluster as it is deployed.",
  }),
  editor: define({
    ...operator,
    code: 80109,
    message: (editor: string, status: string) => `the editor \`${editor}\` failed with ${status}; nothing was changed`,
    workaround: "Set EDITOR to an installed editor, or use --topology-file.",
  }),
  backup: define({
    ...operator,
    code: 80110,
    message: (file: string, problem: string) => `cannot restore from ${file}: ${problem}`,
    workaround: "Use a file that `meta backup` wrote for this kind of cluster.",
  }),
  nameTaken: define({
    ...operator,
    code: 80111,
    message: (name: string, folder: string) => `the name ${name} is taken: ${folder} exists`,
    workaround: "Choose another name. If the folder is left from a deployment that was rolled back, delete it.",
  }),
} as const;
