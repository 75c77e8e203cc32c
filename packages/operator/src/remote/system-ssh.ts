/** The machine's own `ssh`, with the user's configuration (jump hosts, Kerberos). One login serves all commands. */
import { dirname, join } from "node:path";
import { pipeline } from "node:stream";
import { type CodedError, causeText, unlessAborted, type World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { type Connection, type Login, labelOf, processOf } from "./connection.ts";
import { hostKeyChanged, hostKeyRevoked, type KnownHosts, nameOf, userFilesOf } from "./known-hosts.ts";

export interface SystemOptions {
  readonly knownHosts: KnownHosts;
  readonly knownHostsFile: string | undefined;
  readonly connectTimeoutMs: number;
  /** Settings that override where `ssh` connects to. */
  readonly route?: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** `ssh` cannot use the World's network, so it gets a local port that passes one connection on to the host. */
export async function connectSystemRelayed(world: World, login: Login, options: SystemOptions, signal: AbortSignal): Promise<Connection> {
  await using opening = new AsyncDisposableStack();
  const { host, port } = login;
  const remote = await world.network.connect({ host, port, timeoutMs: options.connectTimeoutMs, signal }).catch((error: unknown) => {
    throw hostErrors.unreachable([labelOf(login)], error);
  });
  opening.defer(() => void remote.destroy());
  const relay = opening.use(
    await world.network.listen({ host: "127.0.0.1", port: 0, connectionsMax: 1 }, (local) => pipeline(local, remote, local, () => {})),
  );
  const route = ["HostName=127.0.0.1", `Port=${relay.port}`, `HostKeyAlias=${nameOf(login)}`, "CheckHostIP=no", "ProxyCommand=none"];
  const connection = opening.adopt(await connectSystem(world, login, { ...options, route }, signal), (each) => each.close());
  const open = opening.move();
  return { ...connection, close: () => open.disposeAsync() };
}

export async function connectSystem(world: World, login: Login, options: SystemOptions, signal: AbortSignal): Promise<Connection> {
  const program = options.env["TIUP_SSH_PATH"] || "ssh";
  // Not below TIUP_HOME: the path of a socket is limited to about 100 bytes.
  const folder = join(options.env["XDG_RUNTIME_DIR"] || "/tmp", `tiup-ssh-${Buffer.from(world.random.bytes(8)).toString("hex")}`);
  await world.disk.makeFolder(folder);
  if (options.knownHostsFile !== undefined) await world.disk.makeFolder(dirname(options.knownHostsFile));
  // `ssh` records a new key in the first file, and accepts a key from any. So that file is left out if the user's own know the host.
  const [known] = await options.knownHosts.keysOf(login);
  const userFiles = userFilesOf(options.env);
  const ownFile = userFiles.includes(known?.file ?? "") ? undefined : options.knownHostsFile;
  const target = [
    "-T",
    "-S",
    join(folder, "control"),
    ...argumentsOf(login, options, [ownFile ?? "/dev/null", ...userFiles]),
    "--",
    login.host,
  ];
  // Detached, so that Ctrl-C reaches only the operator. `cat` ends the login when this process dies.
  const child = world.processes.spawn(program, ["-M", "-o", "ControlPersist=no", ...target, "echo; exec cat"], {
    detached: true,
    env: await environmentOf(world, login, folder),
  });
  const master = processOf(child);
  let messages = "";
  master.stderr.on("data", (part: Buffer) => {
    messages = (messages + part.toString()).slice(-4000);
  });
  const close = async () => {
    master.abandon();
    await world.disk.remove(folder, { recursive: true });
  };
  const ready = new Promise((resolve, reject) => {
    master.stdout.once("data", resolve);
    child.exited.then(
      () => reject(loginError(login, known?.file, messages.trim())),
      (error: unknown) => reject(hostErrors.noSshProgram([program, causeText(error)])),
    );
  });
  try {
    await unlessAborted(ready, signal);
  } catch (error) {
    await close();
    throw error;
  }
  const isConnected = async () => (await world.processes.run(program, ["-O", "check", ...target])).code === 0;
  return {
    closed: master.exitCode.then(() => {}),
    close,
    start: async (command) => {
      const started = processOf(world.processes.spawn(program, ["-o", "ControlMaster=no", ...target, command], { detached: true }));
      // 255 is either the command's exit code or ssh's own failure.
      return { ...started, exitCode: started.exitCode.then(async (code) => (code === 255 && !(await isConnected()) ? null : code)) };
    },
  };
}

function argumentsOf(
  { port, user, credential }: Login,
  { connectTimeoutMs, route = [] }: SystemOptions,
  knownHostsFiles: readonly string[],
): string[] {
  const settings = [
    ...route,
    `UserKnownHostsFile=${knownHostsFiles.map((file) => JSON.stringify(file.replaceAll("%", "%%"))).join(" ")}`,
    "StrictHostKeyChecking=accept-new",
    "HashKnownHosts=no",
    "UpdateHostKeys=no",
    "LogLevel=ERROR",
    `ConnectTimeout=${Math.ceil(connectTimeoutMs / 1000)}`,
    "ServerAliveInterval=5",
    "ServerAliveCountMax=4",
    "NumberOfPasswordPrompts=1",
    ...(credential.kind === "password" ? ["PubkeyAuthentication=no"] : ["PasswordAuthentication=no", "KbdInteractiveAuthentication=no"]),
  ];
  return [
    ...settings.flatMap((setting) => ["-o", setting]),
    ...(credential.kind === "key" ? ["-o", "IdentitiesOnly=yes", "-i", credential.file] : []),
    // The default port is left to the user's configuration.
    ...(port === 22 ? [] : ["-p", String(port)]),
    "-l",
    user,
  ];
}

/** A secret reaches ssh through the environment, which other users cannot read. */
async function environmentOf(world: World, { credential }: Login, folder: string): Promise<Record<string, string>> {
  if (credential.kind === "agent") return { SSH_AUTH_SOCK: credential.socket };
  const secret = credential.kind === "password" ? credential.password : credential.passphrase;
  if (secret === undefined) return {};
  const askpass = join(folder, "askpass");
  await world.disk.writeFileAtomic(askpass, "#!/bin/sh\nexec printenv TIUP_SSH_SECRET\n", { mode: 0o700 });
  // OpenSSH before 8.4 uses the program only if DISPLAY is set.
  return { SSH_ASKPASS: askpass, SSH_ASKPASS_REQUIRE: "force", DISPLAY: "none", TIUP_SSH_SECRET: secret.reveal() };
}

function loginError(login: Login, file: string | undefined, messages: string): CodedError {
  if (messages.includes("REVOKED HOST KEY")) return hostKeyRevoked(login);
  if (file !== undefined && messages.includes("HOST IDENTIFICATION HAS CHANGED")) return hostKeyChanged(login, file);
  if (messages.includes("Permission denied (")) return hostErrors.loginRefused([labelOf(login), login.credential.kind], messages);
  return hostErrors.unreachable([labelOf(login)], messages);
}
