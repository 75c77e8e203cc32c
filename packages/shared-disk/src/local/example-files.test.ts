import { test } from "vitest";
import { expectPage } from "../testing/expect-page.ts";
import * as files from "./example-files.ts";

test("the quick start's example files are those of the playground (UPDATE=1 writes them)", () => {
  const layout = { nodes: 2, isMirrored: false, diskCheckSeconds: 60, logSizeMb: 256, restartSeconds: 0 };
  const seqnos = files.seqnosUpTo(layout.nodes);
  for (const seqno of seqnos) {
    expectPage(`example/node${seqno}/dmdcr.ini`, files.nodeDcrIni(layout, seqno));
    expectPage(`example/node${seqno}/dmasvrmal.ini`, files.asmMalIni(seqnos));
    expectPage(`example/node${seqno}/dmcssm.ini`, files.monitorIni(seqnos));
  }
  expectPage("example/node0/dmdcr_cfg.ini", files.dcrConfigIni(layout, seqnos));
  expectPage("example/node0/asmcmd.txt", files.formatScript(layout));
  expectPage("example/node0/dminit.ini", files.initIni(layout));
});
