import type { Peer } from "@skein/base";
import { expect, test } from "vitest";
import { type AccessOptions, accessRule } from "./access.ts";

const peer = (isLocal: boolean, commonNames: string[] | null = null): Peer => ({ address: "192.0.2.7", port: 1, isLocal, commonNames });
const [local, remote] = [peer(true), peer(false)];
const tls = { ca: "a CA" };

test.each<[string, AccessOptions, Peer, number | undefined]>([
  ["this machine", {}, local, undefined],
  ["another machine", {}, remote, 62003],
  ["another machine on a trusted network", { isTrustedNetwork: true }, remote, undefined],
  ["this machine without a certificate", { tls }, local, 62004],
  ["a trusted network without a certificate", { tls, isTrustedNetwork: true }, remote, 62004],
  ["a certificate", { tls }, peer(false, []), undefined],
  ["an allowed name", { tls, allowedCommonNames: ["a", "b"] }, peer(false, ["b"]), undefined],
  ["another name", { tls, allowedCommonNames: ["a"] }, peer(true, ["b"]), 62004],
  ["this machine during a transition", { tls: { ...tls, transition: "allow" } }, local, undefined],
  ["another machine during a transition", { tls: { ...tls, transition: "prefer" } }, remote, 62004],
  ["a trusted network during a transition", { tls: { ...tls, transition: "prefer" }, isTrustedNetwork: true }, remote, undefined],
  ["a certificate during a transition", { tls: { ...tls, transition: "allow" } }, peer(false, []), undefined],
  ["a trusted network after a transition", { tls: { ...tls, transition: "off" }, isTrustedNetwork: true }, remote, 62004],
])("%s", (_name, options, from, code) => {
  const caller = accessRule(options)(from);
  expect(caller.refusal?.code).toBe(code);
  expect(caller.refusalOfMethod("/pdpb.PD/PutStore")?.code).toBe(code);
  expect(caller.refusalOfRequest({ method: "GET", url: "/config", headers: {} })?.code).toBe(code);
});

test.each([
  ["GET", "/metrics?name=x", undefined],
  ["HEAD", "/own", undefined],
  ["POST", "/metrics", 62003],
  ["GET", "/metrics/../config", 62003],
  ["GET", "/config?/metrics", 62003],
  ["GET", "//metrics", 62003],
])("a stranger's %s %s gives %s", (method, url, code) => {
  const caller = accessRule({ isPublicPath: (path) => path === "/own" })(remote);
  expect(caller.refusalOfRequest({ method, url, headers: { host: "any.example" } })?.code).toBe(code);
});

test("a list of common names closes the harmless reads too", () => {
  const health = "/grpc.health.v1.Health/Check";
  expect(accessRule({ tls })(remote).refusalOfMethod(health)).toBeNull();
  const caller = accessRule({ tls, allowedCommonNames: ["a"] })(remote);
  expect(caller.refusalOfMethod(health)?.code).toBe(62004);
  expect(caller.refusalOfRequest({ method: "GET", url: "/metrics", headers: {} })?.code).toBe(62004);
});

test.each([
  ["127.0.0.1:2379", undefined],
  ["[::ffff:10.0.0.1]:2379", undefined],
  ["localhost", undefined],
  ["db1:2379", undefined],
  ["PD.Example.com:80", undefined],
  ["other.example:2379", 62005],
  ["127.0.0.1.other.example", 62005],
  ["pd.example.com.other.example", 62005],
  ["not a host", 62005],
])("Host: %s gives %s", (host, code) => {
  const caller = accessRule({ addresses: ["http://pd.example.com:2379", ":8261", ""] })(local);
  expect(caller.refusalOfRequest({ method: "GET", url: "/config", headers: { host } })?.code).toBe(code);
});
