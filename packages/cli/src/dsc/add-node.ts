import { Secret } from "@skein/base";
import { type HostSession, type HostSessionOptions, type Surroundings, withHostSession } from "@skein/operator";
import { formatAddress, groupOf, groupTypes, planAddition } from "@skein/shared-disk";
import { checkNewHost, requireOwnAddress } from "./check-new-host.ts";
import { planAddNode } from "./plan-add-node.ts";
import { passwordVariable } from "./scripts.ts";
import { surveyCluster } from "./survey.ts";

export interface AddNodeOptions extends Omit<HostSessionOptions, "component" | "subject" | "advice"> {
  /** For SSH and clients. */
  readonly host: string;
  /** For the other nodes. */
  readonly address: string;
  readonly nodes: readonly string[];
  readonly sshPort: number;
  readonly rollback: { readonly isForced: boolean } | null;
}

const advice = {
  unreachable: "Check that the host is up, and --ssh-port. If SSH reaches a running node at another address, name that with --node.",
  loginRefused: "Check --user, and --identity-file or --password. They must be valid on every host.",
};

export function addNode(around: Surroundings, options: AddNodeOptions): Promise<number> {
  return withHostSession(around, { ...options, component: "dsc", subject: options.host, advice }, async (session) => {
    const given = around.env["DM_PASSWORD"];
    session.secrets.set(passwordVariable, given ? new Secret(given) : await session.prompts.askSecret("Password of SYSDBA: "));
    if (options.rollback !== null) return session.rollBack(options.rollback);
    const journal = await session.unfinished();
    await (journal === null ? begin(session, options) : session.resume(journal));
  });
}

async function begin(session: HostSession, { host, address, nodes, sshPort }: AddNodeOptions): Promise<void> {
  await requireOwnAddress(session, { manageHost: host, sshPort }, address);
  const cluster = await surveyCluster(session, nodes, sshPort);
  const { config, control, logSizeMb, model, members } = cluster;
  const existing = groupOf(config, "ASM").endpoints.find((endpoint) => endpoint.host === address);
  if (existing !== undefined) return session.output.info(`${host} is already node ${existing.seqno} of the cluster, and serves.`);
  const request = { config, control, logSizeMb, nodes: members.map(({ files }) => files), modelSeqno: model.files.seqno };
  const addition = planAddition({ ...request, host: address, serviceHost: host });
  const newHost = await checkNewHost(session, { manageHost: host, sshPort }, cluster, addition);
  const { seqno, endpoints, monitorLine } = addition;
  await session.carryOut(planAddNode(cluster, newHost, addition), {
    intent: `Will add ${host} as node ${seqno} (${groupTypes.map((type) => endpoints[type].name).join(", ")}), modelled on node ${model.files.seqno}. The other nodes will reach it at ${address}.`,
    success: [
      `Node ${seqno} serves at ${formatAddress({ host, port: cluster.sqlPort })}. Its servers do not start at boot.`,
      `Add that address to the clients' dm_svc.conf, and this line to any dmcssm.ini on another machine: ${monitorLine}`,
    ].join("\n"),
  });
}
