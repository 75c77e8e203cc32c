/** A task in four steps. Nothing is created before its checks have passed and its plan is confirmed. */
import type { Answers, Step } from "../dialog.ts";
import type { Content } from "../dom.ts";
import { choice, code, field, folded, group, notice, problem, table, text } from "../widgets.ts";
import { api, type Source, sourcePath, taskPath } from "./api.ts";
import { noServer, type Server, serverFields, serverOf } from "./server-form.ts";

interface Database {
  readonly source: string;
  readonly schema: string;
}

interface Draft {
  readonly offered: readonly Source[];
  readonly takenNames: readonly string[];
  name: string;
  mode: string;
  sources: readonly string[];
  databases: readonly Database[];
  chosen: readonly Database[];
  target: Server;
  /** The blocking findings that the user has ticked. */
  accepted: readonly string[];
}

interface Checks {
  readonly passed: boolean;
  readonly check_result: string;
  readonly findings: readonly {
    readonly state: string;
    readonly desc: string;
    readonly instruction?: string;
    readonly errors?: readonly { readonly short_error: string; readonly accept?: string }[];
  }[];
  readonly task_config_file: string;
}

const modes: Readonly<Record<string, string>> = {
  all: "Copy the rows, then keep replicating",
  full: "Copy the rows once",
  incremental: "Replicate new changes only",
};
const systemSchemas = ["mysql", "information_schema", "performance_schema", "sys"];

export function newTask(offered: readonly Source[], takenNames: readonly string[]): Step {
  const sources = offered.length === 1 ? offered.map(({ name }) => name) : [];
  return sourcesStep({ offered, takenNames, name: "", mode: "all", sources, databases: [], chosen: [], target: noServer, accepted: [] });
}

function sourcesStep(draft: Draft): Step {
  return {
    title: "New task, step 1 of 4: sources",
    content: [
      field("Task name", "name", { value: draft.name }),
      group(
        "What to do",
        Object.entries(modes).map(([mode, label]) => choice("radio", label, "mode", mode, mode === draft.mode)),
      ),
      group(
        "Sources",
        draft.offered.map(({ name, address }) => choice("checkbox", `${name} (${address})`, "source", name, draft.sources.includes(name))),
      ),
    ],
    action: {
      label: "Next",
      run: async (answers) => {
        Object.assign(draft, { name: answers.one("name"), mode: answers.one("mode"), sources: answers.all("source") });
        if (draft.takenNames.includes(draft.name)) throw new Error(`There is already a task called ${draft.name}.`);
        if (draft.sources.length === 0) throw new Error("Choose at least one source.");
        draft.databases = (await Promise.all(draft.sources.map(databasesOf))).flat();
        return databasesStep(draft);
      },
    },
  };
}

async function databasesOf(source: string): Promise<Database[]> {
  const schemas = await api<string[]>("GET", `${sourcePath(source)}/schemas`);
  return schemas.filter((schema) => !systemSchemas.includes(schema)).map((schema) => ({ source, schema }));
}

function databasesStep(draft: Draft): Step {
  const box = ({ source, schema }: Database) =>
    choice(
      "checkbox",
      schema,
      `of ${source}`,
      schema,
      draft.chosen.some((each) => each.source === source && each.schema === schema),
    );
  return {
    title: "New task, step 2 of 4: databases",
    content: draft.sources.map((name) => group(name, draft.databases.filter(({ source }) => source === name).map(box))),
    back: () => sourcesStep(draft),
    action: {
      label: "Next",
      run: async (answers) => {
        draft.chosen = draft.databases.filter(({ source, schema }) => answers.all(`of ${source}`).includes(schema));
        // A source without rules would migrate everything.
        const bare = draft.sources.find((name) => !draft.chosen.some(({ source }) => source === name));
        if (bare !== undefined) throw new Error(`Choose at least one database of ${bare}.`);
        return targetStep(draft);
      },
    },
  };
}

function targetStep(draft: Draft): Step {
  return {
    title: "New task, step 3 of 4: target",
    content: serverFields(draft.target),
    back: () => databasesStep(draft),
    action: {
      label: "Run checks",
      run: (answers) => {
        Object.assign(draft, { target: serverOf(answers), accepted: [] });
        return checksStep(draft);
      },
    },
  };
}

async function checksStep(draft: Draft): Promise<Step> {
  const task = taskOf(draft);
  // A checkpoint left under this name would skip the copy that the plan promises.
  const how = { remove_meta: true };
  const checks = await api<Checks>("POST", "/tasks/check", { task, ...how });
  const blocking = [...new Set(checks.findings.flatMap(({ errors = [] }) => errors.flatMap(({ accept }) => accept ?? [])))];
  const again = (answers: Answers) => checksStep(Object.assign(draft, { accepted: [...draft.accepted, ...answers.all("accept")] }));
  const start = async () => {
    await api("POST", "/tasks", { task });
    await api("POST", `${taskPath(draft.name)}/start`, how);
    return null;
  };
  return {
    title: "New task, step 4 of 4: checks and plan",
    content: [
      findings(checks),
      blocking.length > 0 &&
        group(
          "Mend these, or accept those that you intend",
          blocking.map((name) => choice("checkbox", name, "accept", name)),
        ),
      text(`${modes[draft.mode]}. The target is ${draft.target.host}:${draft.target.port}.`),
      text(`If an earlier task called ${draft.name} left a checkpoint there, it is discarded.`),
      isMerging(draft) && text("Databases of the same name are merged, and their schema changes wait for each other."),
      table(
        ["Source", "Database"],
        draft.chosen.map(({ source, schema }) => [source, schema]),
      ),
      folded("As a task file, for adding filters and routes", code(checks.task_config_file)),
    ],
    back: () => targetStep(draft),
    action: checks.passed ? { label: "Start task", run: start } : { label: "Check again", run: again },
  };
}

function findings(checks: Checks): Content {
  if (checks.findings.length === 0) return checks.passed ? notice("good", "All checks passed.") : problem(checks.check_result);
  return checks.findings.map(({ state, desc, errors = [], instruction }) => {
    const { blocking = [], others = [] } = Object.groupBy(errors, ({ accept }) => (accept === undefined ? "others" : "blocking"));
    const what = others.map(({ short_error }) => short_error).join("; ") || desc;
    return [
      blocking.map(({ accept, short_error }) => notice("bad", `Blocking, ${accept}: ${short_error}`)),
      state === "fail"
        ? notice("bad", `Failed: ${what}`, instruction)
        : others.length > 0 && notice("warn", `Warning: ${what}`, instruction),
    ];
  });
}

const isMerging = ({ chosen }: Draft) => new Set(chosen.map(({ schema }) => schema)).size < chosen.length;

/** Rules take patterns, so a name with special characters becomes a regular expression for exactly that name. */
const patternOf = (name: string) => (/^~|[*?[\]\\]/.test(name) ? `~^${name.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}$` : name);

function taskOf(draft: Draft): object {
  return {
    name: draft.name,
    task_mode: draft.mode,
    task_config_file: baseFile(draft),
    ...(isMerging(draft) ? { shard_mode: "pessimistic" } : {}),
    ...(draft.accepted.length > 0 ? { accept: draft.accepted } : {}),
    enhance_online_schema_change: true,
    on_duplicate: "replace",
    target_config: draft.target,
    table_migrate_rule: draft.chosen.map(({ source, schema }) => ({
      source: { source_name: source, schema: patternOf(schema), table: "" },
    })),
    source_config: { source_conf: draft.sources.map((source_name) => ({ source_name })) },
  };
}

/** Rules alone become `do-tables`, which would also replicate CREATE and DROP DATABASE of databases that were not chosen. */
function baseFile({ name, mode, sources, chosen, target }: Draft): string {
  const patterns = (id: string) => chosen.filter(({ source }) => source === id).map(({ schema }) => patternOf(schema));
  return JSON.stringify({
    name,
    "task-mode": mode,
    "target-database": { ...target, password: "" },
    "mysql-instances": sources.map((id) => ({ "source-id": id, "block-allow-list": id })),
    "block-allow-list": Object.fromEntries(sources.map((id) => [id, { "do-dbs": patterns(id) }])),
  });
}
