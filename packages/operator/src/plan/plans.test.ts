import { describe, expect, test } from "vitest";
import { noInputs } from "../render/render.ts";
import { installationOf, metaOf, on, upgradeOf } from "../testing/sample-plans.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Meta } from "../topology/types.ts";
import { formatSummary, summarize } from "./describe.ts";
import { planDeploy, planInstall, planJoin } from "./install.ts";
import { forced, type Plan, undoOf } from "./plan.ts";
import { checkScaleIn, planDestroy, planScaleIn, type Removal } from "./removal.ts";
import { planRollout } from "./rolling.ts";
import { planStart, planStop } from "./services.ts";
import { joinObstaclesOf, parseSurvey } from "./survey.ts";

const dm = metaOf({ master_servers: on("a", "b", "c"), worker_servers: on("a", "d"), monitoring_servers: on("a") });
const store = metaOf({ pd_servers: on("a"), tikv_servers: on("a", "b", "c") });

const titlesOf = (plan: Plan) => summarize(plan, 16).stages.map(({ title }) => title);
/** `label: step` for the steps that match. */
const stepsOf = (plan: Plan, pattern: RegExp) =>
  summarize(plan, 16).stages.flatMap(({ jobs }) =>
    jobs.flatMap(({ label, steps }) =>
      steps.filter((step) => pattern.test(step)).map((step) => `${label}: ${step}`.replaceAll(".invalid", "")),
    ),
  );
const pick = ({ topology }: Meta, ...ids: string[]) => instancesOf(topology).filter(({ id }) => ids.includes(id.replace(".invalid", "")));
const removalOf = (meta: Meta, more: Partial<Removal> = {}): Removal => ({
  name: "sample",
  meta,
  publicKey: "key",
  others: [],
  isForced: false,
  ...more,
});

describe("start and stop", () => {
  test("masters start first and stop last", () => {
    const all = instancesOf(dm.topology);
    expect(titlesOf(planStart(dm.topology, all))).toEqual([
      "Start dm-master",
      "Wait for dm-master",
      "Start dm-worker, prometheus",
      "Wait for dm-worker, prometheus",
    ]);
    expect(titlesOf(planStop(dm.topology, all))).toEqual(["Stop dm-worker, prometheus", "Stop dm-master"]);
  });

  test("exporters stop only with the last instance of their host", () => {
    expect(stepsOf(planStop(store.topology, pick(store, "a:20160", "b:20160")), /^stop/)).toEqual([
      "a: stop tikv-20160.service",
      "b: stop tikv-20160.service node_exporter-9100.service blackbox_exporter-9115.service",
    ]);
  });
});

describe("deploy and scale-out", () => {
  test("a package is uploaded once for each host", () => {
    const meta = metaOf({ master_servers: on("a"), worker_servers: [8262, 8263, 8264].map((port) => ({ host: "a.invalid", port })) });
    expect(stepsOf(planDeploy(installationOf(meta)), /^upload/)).toEqual([
      "a: upload dm-master.tar.gz (1 MiB)",
      "a: upload dm-worker.tar.gz (1 MiB)",
    ]);
  });

  test("a dry run shows no secrets", () => {
    const grafana_servers = [{ host: "a.invalid", password: "hunter2" }];
    const plan = planDeploy(installationOf(metaOf({ master_servers: on("a"), monitoring_servers: on("a"), grafana_servers })));
    expect(JSON.stringify(plan)).toContain("hunter2");
    expect(formatSummary(summarize(plan, 16))).not.toContain("hunter2");
  });

  test("masters join one at a time, and the metadata changes only once they are ready", () => {
    const plan = planJoin(installationOf(dm, ({ host }) => /^[bc]/.test(host)));
    expect(titlesOf(plan).slice(0, 3)).toEqual(["Start dm-master", "Start dm-master", "Save the metadata"]);
  });

  test("a rollback keeps data that was there before, and the key on a host that is still used", () => {
    const meta = metaOf({ global: { deploy_dir: "/d", data_dir: "/kept" }, pd_servers: on("a"), tikv_servers: on("a") });
    const installation = {
      ...installationOf(meta, ({ role }) => role === "tikv"),
      occupied: new Map([["a.invalid:22", ["/kept/tikv-20160"]]]),
    };
    const undo = [...planInstall(installation), ...planJoin(installation)].map(undoOf);
    expect(stepsOf(undo, /^delete/)).toContain("a: delete /d/tikv-20160");
    expect(stepsOf(undo, /kept|revoke/)).toEqual([]);
  });

  test("the number of stages does not grow with the number of hosts", () => {
    const names = Array.from({ length: 1000 }, (_, index) => `h${index}`);
    const plan = planDeploy(installationOf(metaOf({ master_servers: on("h0", "h1", "h2"), worker_servers: on(...names) })));
    expect(plan.map(({ jobs }) => jobs.length)).toEqual([1000, 1000, 1]);
  });
});

describe("rolling changes", () => {
  test("every upload precedes the first restart, and the leader is the last master to restart", () => {
    const plan = planRollout(upgradeOf(dm));
    expect(stepsOf(plan.slice(1), /^upload/)).toEqual([]);
    expect(plan.flatMap(({ guard }) => guard?.id ?? [])).toEqual(["b.invalid:8261", "c.invalid:8261", "a.invalid:8261"]);
  });

  test("a store gives up its leaders for its restart, also in a rollback", () => {
    const stages = planRollout(upgradeOf(store)).filter(({ guard }) => guard?.id === "b.invalid:20160");
    for (const plan of [stages, stages.map(undoOf)])
      expect(stepsOf(plan, /leaders|^start|ready/).map((step) => step.split(" ")[2])).toEqual(["move", "start", "wait", "allow"]);
  });

  test("a stopped instance is changed but not started", () => {
    const plan = planRollout({ ...upgradeOf(dm), stopped: new Set(["d.invalid:8262"]) });
    expect(stepsOf(plan, /^stop dm-worker/)).toHaveLength(2);
    expect(stepsOf(plan, /^start dm-worker/)).toEqual(["dm-worker a:8262: start dm-worker-8262.service"]);
  });

  test("--force does not ignore a failure to save the metadata", () => {
    expect(titlesOf(forced(planRollout(upgradeOf(dm))).filter(({ tolerates }) => !tolerates))).toEqual(["Save the metadata"]);
  });
});

describe("scale-in and destroy", () => {
  test("a worker is stopped, removed and deleted, in that order", () => {
    const plan = planScaleIn(removalOf(dm), pick(dm, "a:8262", "d:8262"), noInputs);
    expect(titlesOf(plan).slice(0, 3)).toEqual(["Stop dm-worker", "Remove dm-worker from the cluster", "Delete services and files"]);
    expect(stepsOf(plan, /^revoke/)).toEqual(["d: revoke the cluster's key"]);
  });

  test("the other servers get the new addresses, but no settings that were never reloaded", () => {
    const plan = planScaleIn(removalOf(dm), pick(dm, "c:8261"), noInputs);
    expect(stepsOf(plan, /run_dm-/)).toHaveLength(4);
    expect(stepsOf(plan, /prometheus\.yml/)).toHaveLength(1);
    expect(stepsOf(plan, /\.toml/)).toEqual([]);
  });

  test("a master cannot come back with its old data, but a worker can", () => {
    const here = pick(dm, "a:8261", "a:8262");
    const facts = parseSurvey(here.map(({ dataDirs }) => `occupied ${dataDirs[0]}`).join("\n"));
    expect(joinObstaclesOf(facts, here)).toEqual([expect.stringContaining("dm-master-8261/data holds files")]);
    expect(joinObstaclesOf(parseSurvey(""), here)).toEqual([]);
  });

  test("one of the last two masters leaves before it stops", () => {
    const titles = titlesOf(planScaleIn(removalOf(dm), pick(dm, "b:8261", "c:8261"), noInputs));
    expect(titles.slice(0, 4).map((title) => title.split(" ")[0])).toEqual(["Stop", "Remove", "Remove", "Stop"]);
  });

  test("a store keeps running until it is pruned", () => {
    const plan = planScaleIn(removalOf(store), pick(store, "c:20160"), noInputs);
    expect(stepsOf(plan, /^(stop|delete|remove|revoke)/)).toEqual(["tikv c:20160: remove c:20160 from the cluster's members"]);
    expect(JSON.stringify(plan)).toContain("offline: true");
  });

  test("the last masters cannot be removed", () => {
    expect(() => checkScaleIn(dm.topology, pick(dm, "a:8261", "b:8261", "c:8261"))).toThrow("code=80319");
  });

  const parts = "/d/m/bin /d/m/conf /d/m/scripts /d/m/tls /d/m/bin.old.*";
  const master = (dirs: object) => metaOf({ master_servers: [{ host: "a.invalid", deploy_dir: "/d/m", ...dirs }] });
  test.each([
    { what: "retained data", dirs: {}, retains: true, deleted: `${parts} /d/m/log/dm-master[._-]*log*` },
    { what: "the logs of other programs", dirs: { log_dir: "/var/log/apps" }, deleted: "/d/m /d/m/data /var/log/apps/dm-master[._-]*log*" },
    { what: "a directory of another cluster", dirs: {}, other: "/d/m/inner", deleted: `${parts} /d/m/data /d/m/log/dm-master[._-]*log*` },
  ])("destroy spares $what", ({ dirs, retains = false, other, deleted }) => {
    const others = other === undefined ? [] : [master({ deploy_dir: other }).topology];
    expect(
      stepsOf(
        planDestroy(removalOf(master(dirs), { others }), () => retains),
        /^delete \/.*(?<!if empty)$/,
      ),
    ).toEqual([`a: delete ${deleted}`]);
  });
});
