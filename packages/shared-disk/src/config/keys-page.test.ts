/** Generates docs/shared-disk/keys.md. The keys, defaults and ranges are recorded while the real readers read an example of each file. */
import { expect, test, vi } from "vitest";
import { archivesOf } from "../database/arch-ini.ts";
import { dmIniOf, parameterNames, parameters } from "../database/dm-ini.ts";
import { initIniOf } from "../database/init-ini.ts";
import { parseConfig } from "../dcr/core/parse-config.ts";
import { serviceOf } from "../disql/service-names.ts";
import * as files from "../local/example-files.ts";
import { expectPage } from "../testing/expect-page.ts";
import { cssmIniOf } from "./cssm-ini.ts";
import { dcrIniOf } from "./dcr-ini.ts";
import { type Ini, IniSection, nodeCountMax, parseIni } from "./ini.ts";
import { malIniOf } from "./mal-ini.ts";

interface IniFile {
  readonly about: string;
  readonly read: (ini: Ini) => unknown;
  readonly example: string;
  /** The test fails unless these are exactly the keys that `read` asks for. */
  readonly meanings: Readonly<Record<string, string>>;
}

const layout = { nodes: 2, isMirrored: false, diskCheckSeconds: 60, logSizeMb: 256, restartSeconds: 0 };

const iniFiles: Readonly<Record<string, IniFile>> = {
  "dmdcr_cfg.ini": {
    about:
      "The cluster's nodes, which `dmasmcmd` writes to the registry. Each group has a `[GRP]` section with the `DCR_GRP_` keys, followed by one section per node that is named after the group and has the `DCR_EP_` keys.",
    read: parseConfig,
    example: files.dcrConfigIni(layout, [0, 1]),
    meanings: {
      DCR_N_GRP: "Number of groups: 3",
      DCR_OGUID: "A number that identifies the cluster",
      DCR_VTD_PATH: "The voting disk; not used with mirrors",
      DCR_DISK_LOAD_PATH: "Turns on mirrors, and names the directories that hold all disks",
      DCR_GRP_TYPE: "CSS, ASM or DB",
      DCR_GRP_NAME: "Name of the group",
      DCR_GRP_N_EP: "Number of nodes",
      DCR_GRP_EP_ARR: "The nodes' numbers in the order of their sections, such as `{0,2,1}`",
      DCR_GRP_ERR_EP_ARR: "The failed nodes; written by `export dcrdisk`",
      DCR_GRP_DSKCHK_CNT: "Seconds without a disk heartbeat after which a process has failed",
      DCR_EP_NAME: "Name of the node's process in this group",
      DCR_EP_SEQNO: "Number of the node; DB group only",
      DCR_EP_HOST: "Address for the other nodes; needed in the ASM group",
      DCR_EP_PORT: "Port; optional in the DB group",
      DCR_EP_ASM_LOAD_PATH: "Directories that hold the data disks; ASM group only, and not used with mirrors",
      DCR_EP_SHM_KEY: "Only shown in views",
      DCR_EP_SHM_SIZE: "Only shown in views",
    },
  },
  "dmdcr.ini": {
    about: "Tells the programs on a host which node they are.",
    read: dcrIniOf,
    example: files.nodeDcrIni(layout, 0),
    meanings: {
      DMDCR_PATH: "The registry disk; with mirrors, the directories that hold the DCRV disks",
      DMDCR_SEQNO: "Number of this node",
      DMDCR_MAL_PATH: "Path of `dmasvrmal.ini`, which `dmasmsvr` needs",
      DMDCR_ASM_STARTUP_CMD: "Command with which `dmcss` starts `dmasmsvr`, without a shell",
      DMDCR_ASM_RESTART_INTERVAL: "Seconds that `dmasmsvr` is down before `dmcss` starts it; 0 for never",
      DMDCR_DB_STARTUP_CMD: "The same for `dmserver`, which is started after the node's `dmasmsvr`",
      DMDCR_DB_RESTART_INTERVAL: "The same for `dmserver`",
      DMDCR_FENCE_CMD: "Command that [powers off a failed host](troubleshooting.md#a-host-has-died)",
      DMDCR_LINK_CHECK_IP:
        "A third machine that decides a [network split](troubleshooting.md#the-network-is-split). It is probed by TCP on port 7, or as `IP:PORT`; a refused connection counts as reachable",
      DMDCR_AUTO_OPEN_CHECK: "Seconds after which a starting group opens without its missing nodes; never if unset",
      DMDCR_CRASH_CHECK_OPT_COUNT:
        "Seconds without a heartbeat after which a server has failed if another node cannot reach it either; 0 turns this off",
      DMDCR_CHECK_CSS_ACTIVE: "1: a server halts by itself when its node's `dmcss` has failed",
      DMDCR_CSS_PORT: "Overrides the port of `dmcss` in the registry",
    },
  },
  "dmasvrmal.ini and dmmal.ini": {
    about:
      "The addresses of the links (MAL) between the `dmasmsvr`s, and between the `dmserver`s. Each server has a section, and each file must be the same on all nodes.",
    read: malIniOf,
    example: files.asmMalIni([0, 1]),
    meanings: {
      MAL_CONN_FAIL_INTERVAL: "Seconds of silence after which a link has failed",
      MAL_CHECK_INTERVAL: "The same for links between `dmasmsvr`s, if it is longer; with 0, links never fail",
      MAL_INST_NAME: "The server's `DCR_EP_NAME`",
      MAL_HOST: "Address for the other nodes",
      MAL_PORT: "Port for the other nodes",
      MAL_INST_HOST: "Address for clients; only shown in views",
      MAL_INST_PORT: "Port for clients; only shown in views",
    },
  },
  "dminit.ini": {
    about:
      "The database that `dminit` creates. Each node has a section that is named after its `dmserver`, with the keys from `CONFIG_PATH` on.",
    read: initIniOf,
    example: files.initIni(layout),
    meanings: {
      DCR_PATH: "As `DMDCR_PATH`",
      DCR_SEQNO: "The node whose `dmasmsvr` to use",
      SYSTEM_PATH: "The ASM directory in which the database's directory is created",
      DB_NAME: "Name of the database's directory; DAMENG if unset",
      SYSDBA_PWD: "The administrator's password; generated and printed once if unset",
      SYSAUDITOR_PWD: "Password of SYSAUDITOR, which is locked without one",
      CTL_PATH: "The control file; in the database's directory if unset, like the next three files",
      MAIN: "The data file, which holds all pages and grows",
      SYSTEM: "A file that stays empty",
      ROLL: "A file that stays empty",
      MAIN_SIZE: "Initial size in MB",
      SYSTEM_SIZE: "Size in MB",
      ROLL_SIZE: "Size in MB",
      LOG_SIZE: "Size of each redo log file in MB",
      PAGE_SIZE: "4, 8, 16 or 32 KB",
      CTL_MIRROR: "Copies that the control file's disk group must keep at least",
      DATA_MIRROR: "The same for the data files",
      LOG_MIRROR: "The same for the redo logs",
      AUTO_OVERWRITE: "1 replaces a database that was never opened; 2 erases any stopped one",
      CONFIG_PATH: "The local directory to which the node's `dm.ini` and `dmmal.ini` are written",
      PORT_NUM: "Port for clients",
      MAL_HOST: "Address for the other nodes",
      MAL_PORT: "Port for the other nodes",
      LOG_PATH: "A redo log file; give at least two",
    },
  },
  "dm.ini": {
    about: "The settings of one `dmserver`. `dminit` writes the file, and changes take effect at the next start.",
    read: dmIniOf,
    example: "CTL_PATH = +D/dm.ctl\nCONFIG_PATH = /c\nINSTANCE_NAME = DSC0\n",
    meanings: {
      INSTANCE_NAME: "The server's `DCR_EP_NAME`",
      CONFIG_PATH: "The directory that holds `dmmal.ini` and `dmarch.ini`",
      CTL_PATH: "The control file",
      CTL_BAK_PATH: "Where a copy of the control file is kept after each change; `ctl_bak` next to it if unset",
      PORT_NUM: "Port for clients; overrides the one in the registry",
      LISTEN_IP: "Address for clients. If unset, all addresses, or only `MAL_HOST` if that is a loopback or mapped address",
      SSL_CERT: "PEM certificate, with which MySQL clients can use TLS; `disql` does not",
      SSL_KEY: "Its key",
      ...Object.fromEntries(
        parameterNames.map((name) => {
          const { description, mustSync } = parameters[name];
          return [
            name,
            description.replace(/^./, (first) => first.toUpperCase()) + (mustSync ? ". Must be equal on all running nodes" : ""),
          ];
        }),
      ),
    },
  },
  "dmarch.ini": {
    about:
      "Where the redo logs are archived, in ASM. A node has one LOCAL section and a REMOTE section for every other node, because a survivor archives the last redo of a failed node. A node that is added again keeps its predecessor's archive.",
    read: (ini) => archivesOf(ini, [], 0),
    example: "[A]\nARCH_TYPE = LOCAL\nARCH_DEST = +D/a\n[B]\nARCH_TYPE = REMOTE\nARCH_DEST = DSC1\nARCH_INCOMING_PATH = +D/b\n",
    meanings: {
      ARCH_TYPE: "LOCAL or REMOTE",
      ARCH_DEST: "LOCAL: this node's directory, such as `+DMDATA/arch/DSC0`. REMOTE: the other node's name",
      ARCH_INCOMING_PATH: "REMOTE only: the other node's own directory",
      ARCH_FILE_SIZE: "Size of a file in MB; the same in all sections about one node",
      ARCH_SPACE_LIMIT: "MB beyond which the oldest files are deleted; 0 for no limit",
    },
  },
  "dmcssm.ini": {
    about: "The monitor's settings.",
    read: cssmIniOf,
    example: files.monitorIni([0, 1]),
    meanings: {
      CSSM_OGUID: "The cluster's `DCR_OGUID`",
      CSSM_CSS_IP: "`IP:PORT` of a `dmcss`; repeat it for every node",
      CSSM_LOG_PATH: "Directory of the monitor's log; that of this file if unset",
      CSSM_LOG_FILE_SIZE: "Size of a log file in MB",
      CSSM_LOG_SPACE_LIMIT: "MB for all log files, at least 256; 0 for no limit",
    },
  },
  "dm_svc.conf": {
    about:
      "Service names for `disql`, in `/etc/dm_svc.conf` or `$DM_SVC_PATH`. Values are in parentheses. A section that is named after a service overrides the settings above the first section.",
    read: (ini) => serviceOf(ini, "name"),
    example: `name=(${files.seqnosUpTo(nodeCountMax).map(files.innerHost).join()})\n`,
    meanings: {
      NAME: "Any name, with the servers of that service: `dsc=(10.0.2.101:5236,10.0.2.102:5236)`",
      SWITCH_TIMES: "How often the list is tried",
      SWITCH_INTERVAL: "Milliseconds between those rounds",
      EP_SELECTOR: "0 starts anywhere in the list; N prefers the Nth server",
      LOGIN_DSC_CTRL: "1 connects only to the control node",
      AUTO_RECONNECT: "0 never reconnects; 1 moves to another server; 2 and above also return to the first choice",
      CHECK_FREQ: "Milliseconds between attempts to return",
      TIME_ZONE: "Minutes east of UTC; the server's time zone if unset",
    },
  },
};

function sectionOf(name: string, { about, read, example, meanings }: IniFile): string {
  using optional = vi.spyOn(IniSection.prototype, "optional");
  using all = vi.spyOn(IniSection.prototype, "all");
  using integer = vi.spyOn(IniSection.prototype, "optionalInteger");
  read(parseIni(example, name));
  expect(new Set(Object.keys(meanings)), name).toEqual(new Set([...optional.mock.calls, ...all.mock.calls].map(([key]) => key)));
  const ranges = new Map(integer.mock.calls.toReversed());
  const isRequired = (key: string) => {
    try {
      read(parseIni(example.replaceAll(new RegExp(`^${key} *=.*`, "gim"), ""), name));
      return false;
    } catch {
      return true;
    }
  };
  const rows = Object.entries(meanings).map(([key, meaning]) => {
    const range = ranges.get(key);
    // A default below the range only marks the key as unset.
    const byDefault = range?.default !== undefined && range.default >= range.min ? range.default : "";
    const values = range === undefined ? "" : range.max >= 2 ** 31 - 1 ? `from ${range.min}` : `${range.min} to ${range.max}`;
    return `| \`${key}\` | ${isRequired(key) ? "required" : byDefault} | ${values} | ${meaning} |\n`;
  });
  return `## ${name}\n\n${about}\n\n| Key | Default | Range | Meaning |\n|---|---|---|---|\n${rows.join("")}`;
}

test("the reference page lists every key that is read (UPDATE=1 writes it)", () => {
  const head =
    "# Shared-disk cluster keys\n\nThe keys of the [configuration files](operating.md#configuration). This page is generated from the code.\n";
  expectPage("keys.md", [head, ...Object.entries(iniFiles).map(([name, file]) => sectionOf(name, file))].join("\n"));
});
