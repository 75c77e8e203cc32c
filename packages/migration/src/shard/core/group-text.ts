/** A group as JSON. Structures and requests are written once, since a thousand shards usually share one. */
import type { Group, Member, Request, Waiting } from "./group.ts";
import type { Structure } from "./structure.ts";

interface Stored extends Omit<Group, "members"> {
  readonly structures: readonly Structure[];
  readonly requests: readonly Request[];
  readonly members: readonly (Omit<Member, "structure" | "waiting"> & {
    readonly structure: number;
    readonly waiting?: Omit<Waiting, "request"> & { readonly request: number };
  })[];
}

export function groupToText(group: Group): string {
  const structures = createPool<Structure>();
  const requests = createPool<Request>();
  const members = group.members.map(({ structure, waiting, ...member }) => ({
    ...member,
    structure: structures.indexOf(structure),
    ...(waiting === undefined ? {} : { waiting: { ...waiting, request: requests.indexOf(waiting.request) } }),
  }));
  return JSON.stringify({ ...group, members, structures: structures.values, requests: requests.values } satisfies Stored);
}

export function groupFromText(text: string): Group {
  const { structures, requests, members, ...group } = JSON.parse(text) as Stored;
  return {
    ...group,
    members: members.map(({ structure, waiting, ...member }) => ({
      ...member,
      structure: structures[structure] as Structure,
      ...(waiting === undefined ? {} : { waiting: { ...waiting, request: requests[waiting.request] as Request } }),
    })),
  };
}

function createPool<T extends object>() {
  const values: T[] = [];
  const indexes = new Map<T | string, number>();
  const indexOf = (value: T): number => {
    const seen = indexes.get(value);
    if (seen !== undefined) return seen;
    const text = JSON.stringify(value);
    const index = indexes.get(text) ?? values.push(value) - 1;
    indexes.set(text, index).set(value, index);
    return index;
  };
  return { values, indexOf };
}
