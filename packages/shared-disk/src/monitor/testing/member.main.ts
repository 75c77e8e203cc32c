/** A real process that CSS supervises, with no database in it: `member.main.ts ASM|DB`. It prints each view that it enters. */
import { dcrIniOf } from "../../config/dcr-ini.ts";
import { readIni } from "../../config/read-ini.ts";
import type { MemberType } from "../../dcr/core/cluster-config.ts";
import { example } from "../../local/example-files.ts";
import { joinCluster } from "../../member/join-cluster.ts";
import { runProgram } from "../../process/main.ts";

await runProgram("member", async (tool) => {
  const member = await joinCluster({ tool, type: tool.argv[0] as MemberType, dcrIni: dcrIniOf(await readIni(tool, example.dcrIni)) });
  await member.run({
    start: async () => {},
    changeView: async ({ kind, members, lost }) => tool.say(`${kind} {${members.join()}} lost {${lost.join()}}`),
    open: async () => {},
    stop: async () => {},
    prepareResize: async () => ({ malDigest: "" }),
    commitResize: () => {},
    abortResize: () => {},
    health: () => ({ status: "OPEN", isCrashOver: true, unreachable: [] }),
  });
  return 0;
});
