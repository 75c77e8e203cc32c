import { tiupErrors } from "../../errors/tiup-errors.ts";
import { selectVersion } from "../../home/version.ts";
import { anyPlatform, type Release } from "./manifests.ts";

export interface CloneRequest {
  readonly platforms: readonly string[];
  /** For every component. Besides numbers: `all`, `latest` and `nightly`. */
  readonly versions: readonly string[];
  /** Replaces `versions` for single components. */
  readonly versionsByComponent: ReadonlyMap<string, readonly string[]>;
  /** `v8.5` also selects `v8.5.1`. */
  readonly isPrefix: boolean;
}

/**
 * A component that has none of the general versions, such as an exporter with its own numbering, contributes its newest one.
 * So does `tiup`, always. A version that selects nothing is a mistake, better found before the clone is taken offline.
 */
export function selectForClone(releases: readonly Release[], request: CloneRequest): Release[] {
  const usable = releases.filter(({ platform }) => platform === anyPlatform || request.platforms.includes(platform));
  const matching = (among: readonly Release[], word: string) => {
    const wanted = word.replace(/^(?=\d)/, "v");
    const exact = selectVersion(
      among.map(({ version }) => version),
      wanted,
    );
    return among.filter(({ version }) => wanted === "all" || version === exact || (request.isPrefix && version.startsWith(wanted)));
  };
  const check = (name: string, among: readonly Release[], words: readonly string[]) => {
    const missing = words.find((word) => matching(among, word).length === 0);
    const available = [...new Set(among.map(({ version }) => version))].slice(-5).join(", ") || "none";
    if (missing !== undefined) throw tiupErrors.unknownVersion([missing, request.platforms.join(","), name, available]);
  };
  check("*", usable, request.versions);
  for (const [name, words] of request.versionsByComponent)
    check(
      name,
      usable.filter(({ component }) => component === name),
      words,
    );

  return [...Map.groupBy(usable, ({ component, platform }) => `${component} ${platform}`).values()].flatMap((group) => {
    const name = group[0]?.component ?? "";
    const own = request.versionsByComponent.get(name);
    const selected = new Set((own ?? request.versions).flatMap((word) => matching(group, word)));
    const needsOne = name === "tiup" || (own === undefined && request.versions.length > 0);
    return selected.size === 0 && needsOne ? matching(group, "latest") : [...selected];
  });
}
