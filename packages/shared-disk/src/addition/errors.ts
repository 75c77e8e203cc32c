import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const additionErrors = {
  full: defineError(-12016, () => text("the cluster already has 8 nodes", "集群已有 8 个节点")),
  badHost: defineError(-12100, (host: string) => text(`"${host}" is not a host name or an IP address`, `"${host}" 不是主机名或 IP 地址`)),
};
