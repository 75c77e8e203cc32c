/** A signed mirror for this machine's platform. */
import type { World } from "@skein/base";
import { editMirror, initMirror, isMirror, localPlatform, sha256Of, writeInstaller } from "@skein/operator";
import { makePrivateFolder } from "@skein/servers";
import { makeBundles } from "../bundles.ts";
import { createPacker } from "../tarball.ts";
import type { Component } from "./component.ts";
import { monitoringComponents } from "./monitoring-components.ts";
import { clusterComponents, operatorComponents } from "./skein-components.ts";
import { viewerComponent } from "./viewer-component.ts";

/** The TiDB release that Skein's servers are compatible with. */
export const compatibleVersion = "v8.5.0";

export const allComponents = (): Component[] => [...clusterComponents(), ...operatorComponents, ...monitoringComponents, viewerComponent];

export interface MirrorOptions {
  readonly components: readonly Component[];
  readonly versions: readonly string[];
  readonly report?: (line: string) => void;
  readonly signal?: AbortSignal;
}

/** Creates the mirror, or adds to the one that is in the folder. */
export async function buildMirror(world: World, folder: string, { components, versions, report, signal }: MirrorOptions): Promise<void> {
  if (!(await isMirror(world, folder))) await initMirror(world, folder);
  const bundles = await makeBundles(world, await makePrivateFolder(world, "package"));
  const pack = createPacker(world.disk);
  await editMirror(world, folder, async (editor) => {
    await editor.ensureOwner("skein");
    for (const { name, entry, description, files, ownVersion } of components) {
      signal?.throwIfAborted();
      const own = await ownVersion?.(world);
      // Debian rebuilds programs without changing their version.
      if (own !== undefined && (await editor.hasRelease(name, own, localPlatform))) continue;
      const bytes = await pack(await files(world, bundles));
      const release = { component: name, platform: localPlatform, entry, description, sha256: sha256Of(bytes), length: bytes.length };
      for (const version of own === undefined ? versions : [own]) {
        await editor.publish({ ...release, version, content: [bytes] }, editor.keys);
        report?.(`${name} ${version} (${(bytes.length / 2 ** 20).toFixed(0)} MiB)`);
      }
    }
  });
  await writeInstaller(world.disk, folder);
}
