import { expect, test } from "vitest";
import { createRenderer, noInputs } from "../render/render.ts";
import { instancesOf } from "../topology/instances.ts";
import { formatMeta, parseMeta } from "../topology/meta.ts";
import { parseScaleOut } from "../topology/parse.ts";
import type { Topology } from "../topology/types.ts";
import { opennessOf, tlsStepsOf } from "./tls.ts";

/** As version 0.2.0 recorded it. */
function recorded(global: object, host = "db1"): Topology {
  const topology = { global, master_servers: [{ host, port: 8261, peer_port: 8291 }] };
  return parseMeta("dm", JSON.stringify({ dm_version: "v8.5.0", topology }), "meta.yaml").topology;
}

/** What the master is started with, after the topology was saved and read again. */
function launchOf(step: Topology): string {
  const meta = parseMeta("dm", formatMeta({ user: "tidb", version: "v1", topology: step }), "meta.yaml");
  const renderer = createRenderer({ name: "prod", meta, inputs: noInputs });
  const text = instancesOf(meta.topology)
    .flatMap((one) => renderer.files(one).map(({ content }) => content))
    .join("");
  return [/--peer-urls=(\w+)/, /(ssl-ca)/, /--tls-transition=(\w+)/, /--(trusted)-network/]
    .flatMap((part) => part.exec(text)?.[1] ?? [])
    .join(" ");
}

test.each([
  [{}, "db1", true, ["http ssl-ca allow trusted", "https ssl-ca prefer trusted", "https ssl-ca"]],
  [{ enable_tls: true }, "db1", false, ["https ssl-ca prefer trusted", "http ssl-ca allow trusted", "http trusted"]],
  [{ enable_tls: true }, "127.0.0.1", false, ["https ssl-ca prefer", "http ssl-ca allow", "http"]],
  [{ tls_transition: true }, "db1", true, ["https ssl-ca prefer trusted", "https ssl-ca"]],
  [{ tls_transition: true }, "db1", false, ["http trusted"]],
  [{ enable_tls: true }, "db1", true, []],
  [{}, "db1", false, []],
])("from %j on %s, switching TLS to %s takes the steps %j", (global, host, isEnabled, launches) => {
  expect(tlsStepsOf(recorded(global, host), isEnabled).map(launchOf)).toEqual(launches);
});

test("a cluster of version 0.2.0 without TLS stays open and says so, until the last step", () => {
  const old = recorded({});
  expect(formatMeta({ user: "tidb", version: "v1", topology: old })).toContain("trusted_network: true");
  const notes = [old, ...tlsStepsOf(old, true)].map((step) => opennessOf("prod", step).join());
  const advice = expect.stringContaining("`tiup dm tls prod enable`");
  expect(notes).toEqual([advice, advice, advice, ""]);
  expect(opennessOf("prod", recorded({ enable_tls: true }))).toEqual([]);
});

test("a scale-out does not open a cluster on loopback", () => {
  const local = recorded({}, "127.0.0.1");
  expect(opennessOf("prod", local)).toEqual([]);
  expect(() => parseScaleOut(local, "worker_servers: [{host: db2}]", "more.yaml")).toThrow("serves only its own");
});
