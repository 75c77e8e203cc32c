import type { World } from "@skein/base";

/** Runs a tool and returns its standard output. Throws with all of its output if it fails. */
export async function mustRun(world: World, ...[command, args, options]: Parameters<World["processes"]["run"]>): Promise<string> {
  const { code, stdout, stderr } = await world.processes.run(command, args, options);
  if (code !== 0) throw new Error(`${command} ended with code ${code}: ${`${stdout}${stderr}`.trim()}`);
  return stdout;
}
