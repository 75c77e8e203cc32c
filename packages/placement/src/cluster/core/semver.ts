/** Versions as PD and TiKV write them: `7.5.6`, `v8.5.0-alpha`. */
import parse from "semver/functions/parse.js";

export function isSemver(text: string): boolean {
  return parse(text) !== null;
}

/** Negative, zero or positive. An invalid version sorts first. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [parse(a), parse(b)];
  return left === null || right === null ? Number(left !== null) - Number(right !== null) : left.compare(right);
}

/** A store may join when it is newer than the cluster, or of the same minor version. */
export function isCompatible(cluster: string, store: string): boolean {
  const [left, right] = [parse(cluster), parse(store)];
  if (left === null || right === null) return right !== null;
  return left.compare(right) < 0 || (left.major === right.major && left.minor === right.minor);
}

/** Strips the leading v and the build metadata. */
export function plainVersion(text: string): string {
  return parse(text)?.version ?? text;
}
