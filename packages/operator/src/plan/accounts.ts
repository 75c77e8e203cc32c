/** Shell steps for the deploy user and the cluster's key. */
import { quote } from "../remote/quote.ts";
import type { Topology } from "../topology/types.ts";
import { type ShellStep, shell } from "./plan.ts";
import { systemdOf } from "./systemd.ts";

/** Runs as root. */
export function createUser({ global: { user, group = user, systemd_mode } }: Topology): ShellStep {
  const name = quote(user);
  // "*" allows no password, but unlike the default "!" it does not make sshd treat the account as locked.
  const add = `id -u ${name} >/dev/null 2>&1 || { groupadd -f ${quote(group)}; useradd -m -s /bin/bash -p '*' -g ${quote(group)} ${name}; }`;
  if (systemd_mode === "user") return shell(`create the user ${user} and enable lingering`, add, `loginctl enable-linger ${name}`);
  // sudo ignores files with a dot in their name.
  const file = quote(`/etc/sudoers.d/${user.replaceAll(".", "_")}`);
  const rule = quote(`${user} ALL=(ALL) NOPASSWD:ALL`);
  return shell(
    `create the user ${user} with passwordless sudo`,
    'command -v sudo >/dev/null || { echo "sudo is not installed"; exit 1; }',
    add,
    `grep -qsxF ${rule} ${file} || { umask 337; printf '\\n%s\\n' ${rule} >> ${file}; }`,
  );
}

export function authorizeKey(topology: Topology, publicKey: string, sudo = ""): ShellStep {
  return shell(
    `authorize the cluster's key for ${topology.global.user}`,
    ...findKeyFile(topology, sudo),
    '[ -d "${file%/*}" ] || install -d -m 700 -o "$user" -g "$(id -g "$user")" "${file%/*}"',
    '[ -e "$file" ] || install -m 600 -o "$user" -g "$(id -g "$user")" /dev/null "$file"',
    '[ -z "$(tail -c 1 "$file")" ] || echo >> "$file"',
    `grep -qF ${quote(publicKey)} "$file" || echo ${quote(publicKey)} >> "$file"`,
    'restorecon -R "${file%/*}" 2>/dev/null || true',
  );
}

/** `publicKey` is a key's type and base64 text, neither of which is special in a basic regular expression. */
export function revokeKey(topology: Topology, publicKey: string): ShellStep {
  const { sudo } = systemdOf(topology);
  return shell(
    "revoke the cluster's key",
    ...findKeyFile(topology, sudo),
    `${sudo}sed -i --follow-symlinks ${quote(`\\#${publicKey}#d`)} "$file"`,
  );
}

/** Sets `$file` to the first AuthorizedKeysFile of sshd's configuration. */
function findKeyFile({ global }: Topology, sudo: string): string[] {
  return [
    `user=${quote(global.user)}`,
    'home=$(getent passwd "$user" | cut -d: -f6)',
    '[ -n "$home" ] || { echo "the user $user does not exist"; exit 1; }',
    `file=$(${sudo}sshd -T 2>/dev/null | grep ^authorizedkeysfile | cut -d' ' -f2)`,
    "file=${file:-.ssh/authorized_keys}; file=${file//%h/$home}; file=${file//%u/$user}",
    "[[ $file = /* ]] || file=$home/$file",
  ];
}
