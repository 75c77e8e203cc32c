/** Flags that several commands share. */
import type { Flag } from "@skein/base";

export const globalFlags: readonly Flag[] = [
  { name: "yes", short: "y", kind: "bool", about: "Skip all confirmations" },
  { name: "ssh", kind: "string", about: "SSH client: builtin, system, or none for this machine only" },
  { name: "native-ssh", kind: "bool", about: "Use the system's SSH client; overrides TIUP_NATIVE_SSH" },
  { name: "ssh-timeout", kind: "int", fallback: "5", about: "Seconds to wait for an SSH connection" },
  { name: "ssh-proxy-host", kind: "string", about: "Reach all hosts and their APIs through this jump host" },
  { name: "ssh-proxy-port", kind: "int", fallback: "22", about: "SSH port of the jump host" },
  { name: "ssh-proxy-user", kind: "string", about: "User on the jump host (default: the current user)" },
  { name: "ssh-proxy-identity-file", kind: "string", about: "Private key for the jump host (default: a key in ~/.ssh, or the agent)" },
  { name: "ssh-proxy-use-password", kind: "bool", about: "Ask for a password for the jump host" },
  { name: "ssh-proxy-timeout", kind: "int", fallback: "5", about: "Seconds to wait for a connection to the jump host" },
  { name: "wait-timeout", kind: "int", fallback: "120", about: "Seconds to wait for each step" },
  { name: "concurrency", short: "c", kind: "int", fallback: "16", about: "Number of jobs that run at once" },
  { name: "format", kind: "string", fallback: "default", about: "Output format: default, plain or json" },
];

export const dryRunFlag: Flag = { name: "dry-run", kind: "bool", about: "Print the plan and change nothing" };

export const loginFlags: readonly Flag[] = [
  { name: "user", short: "u", kind: "string", about: "User for the first login; needs root or sudo (default: the current user)" },
  { name: "identity_file", short: "i", kind: "string", about: "Private key for the first login (default: a key in ~/.ssh, or the agent)" },
  { name: "password", short: "p", kind: "bool", about: "Ask for a password for the first login" },
];

export const onFailureFlag: Flag = {
  name: "on-failure",
  kind: "string",
  fallback: "rollback",
  about: "After a failed step: rollback undoes the operation, resume keeps its progress",
};

export const transferTimeoutFlag: Flag = {
  name: "transfer-timeout",
  kind: "int",
  fallback: "600",
  about: "Seconds to wait for leaders to move away from an instance",
};

export const ignoreConfigCheckFlag: Flag = { name: "ignore-config-check", kind: "bool", about: "Skip the check of configuration files" };

/** The values of flags that take one of a few words. */
export const flagChoices: Readonly<Record<string, readonly string[]>> = {
  ssh: ["builtin", "system", "none"],
  format: ["default", "plain", "text", "json"],
  "on-failure": ["rollback", "resume"],
};
