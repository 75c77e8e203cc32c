import type { World } from "@skein/base";
import type { Bundles } from "../bundles.ts";
import type { PackedFile } from "../tarball.ts";

/** A package of a mirror. Names and entries are those of TiUP, which run scripts and users' patches rely on. */
export interface Component {
  readonly name: string;
  readonly description: string;
  readonly entry: string;
  /** For programs that are numbered independently of a cluster. */
  readonly ownVersion?: (world: World) => Promise<string>;
  readonly files: (world: World, bundles: Bundles) => Promise<PackedFile[]>;
}

export const textFiles = (texts: ReadonlyMap<string, string>, prefix = ""): PackedFile[] =>
  [...texts].filter(([path]) => path.startsWith(prefix)).map(([path, content]) => ({ path, content }));
