import { expect, test } from "vitest";
import { runDmasmsvr } from "../asm/dmasmsvr.ts";
import { runDmasmcmd } from "../asmcmd/dmasmcmd.ts";
import { runDmasmtool } from "../asmtool/dmasmtool.ts";
import { runDmcss } from "../css/dmcss.ts";
import { runDmctlcvt } from "../database/dmctlcvt.ts";
import { runDminit } from "../database/dminit.ts";
import { runDisql } from "../disql/disql.ts";
import { example } from "../local/example-files.ts";
import { runDmcssm } from "../monitor/dmcssm.ts";
import { runDmserver } from "../server/dmserver.ts";
import { simulatedDatabase } from "../server/testing/simulated-database.ts";
import { expectPage } from "../testing/expect-page.ts";
import type { Program } from "./tool.ts";

const programs: Readonly<Record<string, { readonly run: Program; readonly about: string; readonly consoleArgv?: readonly string[] }>> = {
  dmcss: { run: runDmcss, about: "Supervises a node. Its console has `show`, `set master force`, `halt css SEQNO` and `exit`." },
  dmcssm: { run: runDmcssm, about: "The cluster's monitor. Up to ten can be connected.", consoleArgv: ["/home/data/dmcssm.ini"] },
  dmasmcmd: { run: runDmasmcmd, about: "Labels disks and edits the registry. A script begins with `#asm script file`.", consoleArgv: [] },
  dmasmsvr: { run: runDmasmsvr, about: "Serves the disk groups to a node." },
  dmasmtool: { run: runDmasmtool, about: "Manages disk groups and their files while the database runs.", consoleArgv: [example.dcrIni] },
  dminit: { run: runDminit, about: "Creates the database, and a configuration folder for each node." },
  dmserver: { run: runDmserver, about: "The database server. SIGTERM stops it, and `exit` on its console stops all nodes' servers." },
  dmctlcvt: { run: runDmctlcvt, about: "Converts the control file to text, and back while all `dmserver`s are stopped." },
  disql: { run: runDisql, about: "The SQL console." },
};

test("the reference page has the help of every program and console (UPDATE=1 writes it)", async () => {
  await using database = await simulatedDatabase();
  const { cluster } = database;
  const block = (output: string) => `\`\`\`text\n${output.trim()}\n\`\`\`\n`;
  const parts = [
    "# Shared-disk cluster commands\n",
    "This page is generated from the programs' help. `dmasmcmdm`, `dmasmsvrm` and `dmasmtoolm` are the same programs under DM's names for\n" +
      "mirrored clusters. In the consoles, put paths in single quotes.\n",
  ];
  for (const [name, { run, about, consoleArgv }] of Object.entries(programs)) {
    parts.push(`## ${name}\n`, `${about}\n`, block(await cluster.run(run, { argv: ["HELP"] })));
    if (consoleArgv === undefined) continue;
    const output = await cluster.run(run, { argv: consoleArgv, input: ["help"] });
    const [commands = ""] = /(?<=ASM>|-{20}\n).*?(?=\nUsed time|$)/s.exec(output) ?? [];
    expect(commands, output).toContain("print this list");
    parts.push(block(commands));
  }
  expectPage("reference/commands.md", parts.join("\n"));
});
