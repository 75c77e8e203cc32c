/** A server's TLS files, and their names in error messages. */
import { ConfigError } from "./config-problem.ts";
import { causeText } from "./errors.ts";

interface Parts {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

interface Settings extends Parts {
  /** The steps between no TLS and TLS, at which callers may use either. With `allow` the server itself calls without, with `prefer` with. */
  readonly transition: "off" | "allow" | "prefer";
}

export interface TlsFilePaths extends Settings {
  /** Key and place of each: `dm-master.toml:7: ssl-ca`. */
  readonly names: Parts;
}

/** Throws a `ConfigError` that names the key whose file cannot be read. */
export function readTlsFiles({ names, transition, ...paths }: TlsFilePaths, readFile: (path: string) => string): Settings {
  const read = (part: keyof Parts): string => {
    try {
      return readFile(paths[part]);
    } catch (error) {
      const message = error instanceof ConfigError ? causeText(error) : `${paths[part]} cannot be read: ${causeText(error)}`;
      throw new ConfigError([{ file: names[part], path: "", kind: "value", message }]);
    }
  };
  return { ca: read("ca"), cert: read("cert"), key: read("key"), transition };
}
