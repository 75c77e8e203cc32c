import compare from "semver/functions/compare.js";
import parse from "semver/functions/parse.js";
import { tiupErrors } from "../errors/tiup-errors.ts";

export const isVersion = (text: string): boolean => /^v\S+$/.test(text) && parse(text) !== null;

const isNightly = (version: string): boolean => version.includes("nightly");

/** `8.5.0` becomes `v8.5.0`. `nightly` and `latest` are kept. */
export function normalizeVersion(text: string): string {
  if (/^(nightly|latest)$/i.test(text)) return text.toLowerCase();
  const version = text.startsWith("v") ? text : `v${text}`;
  if (!isVersion(version)) throw tiupErrors.badVersion([text]);
  return version;
}

/** Negative if `a` is older. `nightly` and `latest` are newer than every numbered version. */
export function compareVersions(a: string, b: string): number {
  const [first, second] = [parse(a), parse(b)];
  return first === null || second === null ? Number(first === null) - Number(second === null) : compare(first, second);
}

/** The version that `wanted` means. "" and `latest` mean the newest stable one, or the newest pre-release if none is stable. */
export function selectVersion(versions: readonly string[], wanted: string): string | undefined {
  const sorted = versions.toSorted(compareVersions);
  if (wanted === "nightly") return sorted.findLast(isNightly);
  if (wanted !== "" && wanted !== "latest") return sorted.find((version) => version === wanted);
  return sorted.findLast((version) => parse(version)?.prerelease.length === 0) ?? sorted.findLast((version) => !isNightly(version));
}
