import { expect, test } from "vitest";
import { systemProbes } from "./system-probes.ts";

test.each([
  ["uname -r", "4.9.0-19-amd64", "Warn"],
  ["uname -r", "4.18.0-553.el8_10.x86_64", "Pass"],
  ["getconf", "glibc 2.17", "Fail"],
  ["getconf", "", "Fail"],
  ["getconf", "glibc 2.28", "Pass"],
  ["speed", "/sys/class/net/eth0/speed:10000\n/sys/class/net/eth1/speed:100", "Warn"],
  ["speed", "/sys/class/net/ens3/speed:-1", "Pass"],
  ["firewalld", "active", "Warn"],
  ["firewalld", "inactive", "Pass"],
])("%s: %j is a %s", (word, output, status) => {
  const probe = systemProbes({ cpu: false, memory: false }).find(({ script }) => script.includes(word));
  expect(probe?.judge(output)).toMatchObject([{ status }]);
});
