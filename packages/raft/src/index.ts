export { type CommitGroups, groupCommit } from "./core/commit-groups.ts";
export {
  applyChange,
  committedIndex,
  countVotes,
  decodeChange,
  encodeChange,
  isJoint,
  isVoter,
  leaveJoint,
  majorityIndex,
  peersOf,
} from "./core/membership.ts";
export type { RaftOptions } from "./core/options.ts";
export type { Progress } from "./core/progress.ts";
export { Raft } from "./core/raft.ts";
export type {
  Entry,
  HardState,
  LogView,
  Membership,
  MembershipChange,
  Message,
  MessageBody,
  PeerId,
  ProposeResult,
  ReadState,
  Ready,
  Role,
  SnapshotMeta,
} from "./core/types.ts";
