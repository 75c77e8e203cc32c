/** The real scripts on a real file system, cut off before each command that changes something. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { metaOf } from "../testing/sample-plans.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance } from "../topology/types.ts";
import { type ShellStep, shell } from "./plan.ts";
import { openWork, saveFiles, switchBack, switchOver } from "./switchover.ts";

const cutCode = 99;

test.each([
  ["new", "new"],
  ["new", "old"],
  ["old", "old"],
  ["old", "new"],
] as const)("a switch to %s that is cut off anywhere can be followed by a switch to %s", (first, second) => {
  const folder = mkdtempSync(join(tmpdir(), "skein-it's $odd-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const instance = instancesOf(metaOf({ master_servers: [{ host: "a.invalid", deploy_dir: folder }] }).topology)[0] as Instance;
  const systemd = { sudo: "", query: "true", control: "true", folder: "no-units" };
  const paths = [join(folder, "config")];
  const run = (steps: readonly ShellStep[], cutAt = 0) => {
    const cuts = ["mv", "cp", "rm"].map((name) => `${name}() { [ $((++count)) != ${cutAt} ] || exit ${cutCode}; command ${name} "$@"; }`);
    const input = [...cuts, ...steps.map(({ script }) => `(${script})`)].join("\n");
    const { status, stderr } = spawnSync("bash", ["-e"], { input, cwd: folder, encoding: "utf8" });
    expect([0, cutCode], stderr).toContain(status);
    return status;
  };
  const to = {
    new: [switchOver(systemd, instance, true), shell("write", "echo new > config")],
    old: [switchBack(systemd, instance, paths)],
  };
  let cutAt = 0;
  for (let wasCut = true; wasCut;) {
    run([
      shell("install", "mkdir -p bin; echo old | tee bin/program config"),
      openWork(systemd, instance, "copy"),
      shell("unpack", "cd .change-*; echo new > new/program"),
      saveFiles(systemd, instance, paths),
      ...(first === "old" ? to.new : []),
    ]);
    wasCut = run(to[first], ++cutAt) === cutCode;
    run(to[second]);
    expect(["bin/program", "config"].map((file) => readFileSync(join(folder, file), "utf8").trim())).toEqual([second, second]);
  }
  expect(cutAt).toBeGreaterThan(2);
});
