import type { Part } from "../part.ts";
import { api, type Overview } from "./api.ts";
import { locksView } from "./locks.ts";
import { loadMembers } from "./members.ts";
import { sourcesView } from "./sources.ts";
import { tasksView } from "./tasks.ts";

export const migration: Part = {
  title: "Migration",
  server: "dm-master",
  exampleAddress: "http://host:8261",
  advice: "Run dmctl list-member, or open this page on another dm-master.",
  views: ["Tasks", "Sources", "Members", "DDL locks"],
  async load() {
    const [overview, members] = await Promise.all([api<Overview>("GET", "/cluster/overview"), loadMembers()]);
    return { Tasks: tasksView(overview), Sources: sourcesView(overview.sources), Members: members, "DDL locks": locksView(overview) };
  },
};
