import type { Random } from "@skein/base";
import { namesOf, type SimulatedCluster } from "./simulated-cluster.ts";

/** What may happen to one of these nodes next. Freezes and cuts end by themselves within 15 s. */
export function faultsOf(cluster: SimulatedCluster, random: Random, seqnos: readonly number[]): (() => unknown)[] {
  const name = random.pick(namesOf(seqnos));
  const host = random.pick(seqnos);
  const later = (undo: () => void) => cluster.simulation.clock.schedule(random.between(100, 15_000), undo);
  const pause = (each: string) => {
    const process = cluster.process(each);
    process.freeze();
    later(() => process.thaw());
  };
  const duringWrite = (act: (writer: string) => void) => {
    let writes = random.below(30);
    cluster.onWrite = (writer) => void (writes-- === 0 && act(writer.name));
  };
  const unplug = () => {
    cluster.unplugged.add(host);
    later(() => {
      cluster.unplugged.delete(host);
      if (cluster.unplugged.size === 0) cluster.simulation.network.heal();
    });
  };
  return [
    () => cluster.kill(name),
    () => cluster.powerOff(host),
    () => cluster.process(name).terminate(),
    () => pause(name),
    () => namesOf([host]).map(pause),
    () => duringWrite((writer) => cluster.kill(writer)),
    () => duringWrite(pause),
    unplug,
    () => void cluster.process(`CSS${host}`).console.send("set master force"),
    () =>
      cluster.openMonitor([
        random.pick([
          `ep halt GRP_DSC.DSC${host}`,
          "ep stop GRP_DSC",
          "open force GRP_DSC",
          "open force GRP_ASM",
          `shrink node ${host} check`,
        ]),
      ]),
  ];
}
