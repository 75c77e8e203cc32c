import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const votingErrors = {
  noVotingDisk: defineError(-14006, (path: string) =>
    text(
      `VOTE DISK [${path}] is missing or not initialized; run init votedisk in dmasmcmd`,
      `VOTE DISK 不存在或未初始化[${path}]，请在 dmasmcmd 执行 init votedisk`,
    ),
  ),
  notAdmitted: defineError(-11810, (seqno: number) =>
    text(`node ${seqno} not admitted yet; run extend node in dmcssm`, `节点 ${seqno} 尚未加入集群，请在 dmcssm 执行 extend node`),
  ),
  unknownSeqno: defineError(-11811, (seqno: number, group: string) =>
    text(
      `${group} has no node ${seqno}; check DMDCR_SEQNO, or add the node with extend dcrdisk`,
      `${group} 中没有节点 ${seqno}，请检查 DMDCR_SEQNO，或用 extend dcrdisk 增加节点`,
    ),
  ),
  regionOwned: defineError(-11812, (seqno: number, pid: number, host: string) =>
    text(
      `region ${seqno} is owned by pid ${pid} on host ${host}, so this server is already running; stop that process, or correct DMDCR_SEQNO`,
      `区域 ${seqno} 已被主机 ${host} 上的进程 ${pid} 占用: 该服务已在运行，或 DMDCR_SEQNO 有误`,
    ),
  ),
  diskLost: defineError(-11813, (name: string, reason: string) =>
    text(
      `[${name}][!!!DSC INFO!!!]Unable to access VOTING DISK! disk may be not mounted, suggest to check shared storage. (${reason})`,
      `[${name}][!!!DSC INFO!!!]Unable to access VOTING DISK! 无法访问 VOTE 磁盘，请检查共享存储。(${reason})`,
    ),
  ),
  connectionLost: defineError(-1004, (name: string) =>
    text(`${name} does not answer; run show to see whether the command took effect`, `与 ${name} 的连接中断，请用 show 确认命令结果`),
  ),
};
