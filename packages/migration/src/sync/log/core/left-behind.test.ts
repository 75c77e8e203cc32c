import { parseGtidSet } from "@skein/mysql";
import { expect, test } from "vitest";
import { type ServerLook, standingOf } from "./left-behind.ts";

const [a, b] = ["aaaaaaaa-0000-0000-0000-000000000000", "bbbbbbbb-0000-0000-0000-000000000000"];

/** An offset stands for a server without GTIDs. */
function look(server: string, log: string | number): ServerLook {
  const gtids = typeof log === "string" ? log : "";
  const flavor = /^\d/.test(gtids) ? "mariadb" : "mysql";
  const end = { file: "bin.000001", offset: typeof log === "number" ? log : 4, gtidSet: parseGtidSet(gtids, flavor) };
  return { server, end, lastGtids: flavor === "mariadb" ? gtids.split(",") : [] };
}

test.each([
  ["detached", [`${a}:1-5`, `${a}:1-5`], [`${a}:1-5,${b}:1`, `${a}:1-5,${b}:1`], "behind"],
  ["detached, with writes of its own", [`${a}:1-6`, `${a}:1-7`], [`${a}:1-5,${b}:1`, `${a}:1-5,${b}:1`], "behind"],
  ["a replica that lags", [`${b}:1`, `${b}:1-2`], [`${b}:1-9`, `${b}:1-20`], "following"],
  ["ahead of the other", [`${a}:1-9`, `${a}:1-9`], [`${a}:1-5`, `${a}:1-5`], "following"],
  ["detached", ["0-1-5", "0-1-5"], ["0-1-5,0-2-6", "0-1-5,0-2-6"], "behind"],
  ["detached, with writes of its own", ["0-1-8", "0-1-9"], ["0-1-5,0-2-6", "0-1-5,0-2-6"], "behind"],
  ["a replica that lags", ["0-1-5,0-2-6", "0-1-5,0-2-7"], ["0-2-9", "0-2-20"], "following"],
  ["ahead of the other", ["0-1-9", "0-1-9"], ["0-1-5", "0-1-5"], "following"],
  ["silent while the other logs", [100, 100], [100, 200], "behind"],
  ["as silent as the other", [100, 100], [300, 300], "unknown"],
  ["logging too", [100, 200], [100, 200], "following"],
] as const)("the kept server is %s: %j", (_name, kept, fresh, standing) => {
  const looks = (at: 0 | 1) => ({ kept: look("1", kept[at]), fresh: look("2", fresh[at]) });
  expect(standingOf(looks(0), looks(1))).toBe(standing);
});
