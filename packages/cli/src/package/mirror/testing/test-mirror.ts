import { nodeWorld } from "@skein/base";
import { makePrivateFolder } from "@skein/servers";
import { allComponents, buildMirror, compatibleVersion } from "../build-mirror.ts";
import { operatorComponents } from "../skein-components.ts";

export interface TestMirror {
  /** For TIUP_MIRRORS. Removed when the process ends. */
  readonly folder: string;
  /** Both hold the same programs. */
  readonly versions: readonly [string, string];
}

/** A mirror of the working tree, with the named components or else all that clusters use. */
export async function testMirror(names?: readonly string[]): Promise<TestMirror> {
  const world = nodeWorld();
  const folder = await makePrivateFolder(world, "mirror");
  const versions = [compatibleVersion, "v8.5.1"] as const;
  const components = allComponents().filter((each) => names?.includes(each.name) ?? !operatorComponents.includes(each));
  await buildMirror(world, folder, { components, versions });
  return { folder, versions };
}
