/** Groups and endpoints by the names that an operator types. */
import { sameName } from "../config/ini.ts";
import type { Picture } from "../css/core/picture.ts";
import type { Endpoint, GroupConfig, MemberType } from "../dcr/core/cluster-config.ts";
import { dcrErrors } from "../dcr/errors.ts";
import { monitorErrors } from "./errors.ts";

export type MemberGroup = GroupConfig & { readonly type: MemberType };

export function groupNamed({ state: { config } }: Picture, name: string): GroupConfig {
  const group = config.groups.find((each) => sameName(each.name, name));
  if (group === undefined) throw dcrErrors.unknownGroup(name, config.groups.map((each) => each.name).join(", "));
  return group;
}

export function memberGroupNamed(picture: Picture, name: string): MemberGroup {
  const group = groupNamed(picture, name);
  if (group.type === "CSS") throw monitorErrors.cssGroup();
  return { ...group, type: group.type };
}

export function endpointNamed({ endpoints }: GroupConfig, name: string): Endpoint {
  const endpoint = endpoints.find((each) => sameName(each.name, name));
  if (endpoint === undefined) throw monitorErrors.unknownEndpoint(name, endpoints.map((each) => each.name).join(", "));
  return endpoint;
}
