import { openDialog, planned } from "../dialog.ts";
import type { Content } from "../dom.ts";
import { button, card, choice, facts, field, notice, text } from "../widgets.ts";
import { api, type Source, sourcePath } from "./api.ts";
import { noServer, serverFields, serverOf } from "./server-form.ts";

export const addSourceButton = button("Add source", addSource, "primary");

export function sourcesView(sources: readonly Source[]): Content {
  return [addSourceButton, sources.length === 0 && text("A source is a MySQL or MariaDB server to migrate from."), sources.map(sourceCard)];
}

function sourceCard({ name, address, worker, tasks, blockers }: Source): Content {
  const plan = text(`The cluster forgets the address and account of ${address} and frees its worker. The server itself is not changed.`);
  return card(
    name,
    tasks.length === 0 && planned("Remove", `source ${name}`, plan, () => api("DELETE", sourcePath(name)), true),
    facts({ Address: address, Worker: worker || "none", Tasks: tasks.join(", ") || "none" }),
    blockers.map(({ what, nextStep }) => notice("bad", what, nextStep)),
  );
}

function addSource(): void {
  openDialog({
    title: "Add a source",
    content: [
      field("Name", "name", { maxlength: 32 }),
      serverFields(noServer),
      choice("checkbox", "Use GTIDs, so that tasks survive a failover", "gtid", "on"),
    ],
    action: {
      label: "Connect and add",
      run: async (answers) => {
        const source = { source_name: answers.one("name"), ...serverOf(answers), enable: true, enable_gtid: answers.one("gtid") === "on" };
        await api("POST", "/sources", { source });
        return null;
      },
    },
  });
}
