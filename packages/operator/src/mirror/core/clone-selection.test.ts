import { expect, test } from "vitest";
import { selectForClone } from "./clone-selection.ts";

const releases = [
  "pd v8.1.0",
  "pd v8.5.0",
  "pd v8.5.1",
  "pd v8.5.2 linux/arm64",
  "exporter v1.4.0",
  "exporter v1.5.0",
  "tiup v1.0.0 any/any",
].map((line) => {
  const [component = "", version = "", platform = "linux/amd64"] = line.split(" ");
  return { component, version, platform, entry: "", url: "", released: "", length: 0, sha256: "" };
});
const select = (versions: string[], own: Record<string, string[]> = {}, isPrefix = false) =>
  selectForClone(releases, { platforms: ["linux/amd64"], versions, versionsByComponent: new Map(Object.entries(own)), isPrefix })
    .map(({ component, version }) => `${component} ${version}`)
    .join(", ");

test("selects the versions, and the newest of components with their own numbers", () => {
  expect(select(["8.5.0"])).toBe("pd v8.5.0, exporter v1.5.0, tiup v1.0.0");
  expect(select(["v8.5"], { exporter: ["v1.4.0"] }, true)).toBe("pd v8.5.0, pd v8.5.1, exporter v1.4.0, tiup v1.0.0");
  expect(select([], { exporter: ["all"] })).toBe("exporter v1.4.0, exporter v1.5.0, tiup v1.0.0");
});

test("refuses a version that selects nothing", () => {
  expect(() => select(["v8.5.2"])).toThrow("v8.5.2 on linux/amd64");
  expect(() => select([], { pd: ["v1.5.0"] })).toThrow("component pd not found");
});
