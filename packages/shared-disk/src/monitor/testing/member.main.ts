/** A real process that CSS supervises, with no database in it: `member.main.ts ASM|DB`. It prints each view that it enters. */
import { TaskGroup } from "@skein/base";
import { dcrIniOf } from "../../config/dcr-ini.ts";
import { readIni } from "../../config/read-ini.ts";
import { hostOf, type MemberType } from "../../dcr/core/cluster-config.ts";
import { example } from "../../local/example-files.ts";
import { joinCluster } from "../../member/join-cluster.ts";
import { runProgram } from "../../process/main.ts";

await runProgram("member", async (tool) => {
  const member = await joinCluster({ tool, type: tool.argv[0] as MemberType, dcrIni: dcrIniOf(await readIni(tool, example.dcrIni)) });
  const { network, clock } = tool.world;
  const addressOf = (seqno: number) => ({ host: hostOf(member.config, "ASM", seqno), port: tool.argv[0] === "ASM" ? 7236 : 7237 });
  const unreachable = new Set<number>();
  await using _listener = await network.listen(addressOf(member.endpoint.seqno), (stream) => stream.destroy());
  await using probes = new TaskGroup();
  const watch = async (seqno: number, signal: AbortSignal) => {
    for (; ; await clock.sleep(500, signal)) {
      const stream = await network.connect({ ...addressOf(seqno), timeoutMs: 1000 }).catch(() => void unreachable.add(seqno));
      if (stream?.destroy()) unreachable.delete(seqno);
    }
  };
  const watched = new Set<number>();
  await member.run({
    start: async () => {},
    changeView: async ({ kind, members, lost }) => {
      unreachable.clear();
      for (const seqno of members.filter((each) => !watched.has(each))) {
        watched.add(seqno);
        probes.spawn((signal) => watch(seqno, signal));
      }
      tool.say(`${kind} {${members.join()}} lost {${lost.join()}}`);
    },
    open: async () => {},
    stop: async () => {},
    prepareResize: async () => ({ malDigest: "" }),
    commitResize: () => {},
    abortResize: () => {},
    health: () => ({ status: "OPEN", isCrashOver: true, unreachable: [...unreachable] }),
  });
  return 0;
});
