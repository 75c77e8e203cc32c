/** The commands that read and change an existing DCR. */
import { sameName } from "../config/ini.ts";
import { readIni, writeUserText } from "../config/read-ini.ts";
import type { Tool } from "../config/tool.ts";
import { endpointName, groupTypes, memberTypes } from "../dcr/core/cluster-config.ts";
import type { ClusterState } from "../dcr/core/cluster-state.ts";
import { checkImport, extensionOf, isSameConfig, oddities } from "../dcr/core/config-changes.ts";
import { configFileOf, formatConfig } from "../dcr/core/format-config.ts";
import { offlineWriter } from "../dcr/core/layout.ts";
import { type ConfigFile, parseConfig } from "../dcr/core/parse-config.ts";
import { dcrErrors } from "../dcr/errors.ts";
import { Registry } from "../dcr/registry.ts";
import { lockForTool } from "../dcr/tool-lock.ts";
import { text } from "../text.ts";
import { VotingFile } from "../voting/voting-file.ts";
import { refuseWhileRunning } from "./offline.ts";

export async function readConfigFile(tool: Tool, path: string): Promise<ConfigFile> {
  return parseConfig(await readIni(tool, path));
}

export async function exportRegistry(tool: Tool, disks: readonly string[], path: string): Promise<void> {
  await using registry = await Registry.open(tool, disks, "any");
  const state = await registry.latestState();
  if (!registry.disks.hasMajority)
    tool.say(
      text(
        "[WARNING]most DCRV disks are missing, so the export may lack the last changes; check its list of nodes",
        "[WARNING]多数 DCRV 磁盘已丢失，导出的配置可能缺少最近的修改，请核对其中的节点列表",
      ),
    );
  const target = await tool.world.disk.stat(path);
  // With the two paths swapped or mistyped, the export would replace a disk.
  if (target && (target.kind !== "file" || target.sizeBytes > 1024 * 1024)) throw dcrErrors.notTextFile(path);
  await writeUserText(tool, path, formatConfig(configFileOf(state, await registry.pending(state))));
}

export async function importRegistry(tool: Tool, disks: readonly string[], path: string): Promise<void> {
  const { config, errors } = await readConfigFile(tool, path);
  if (groupTypes.some((type) => errors[type] === undefined)) throw dcrErrors.notExported(path);
  await editOffline(tool, disks, (state) => {
    checkImport(state.config, config);
    state.config = config;
    state.generation++;
    state.resize = null;
    for (const type of memberTypes) state.groups[type].errors = [...new Set(errors[type])];
  });
}

export function clearErrors(tool: Tool, disks: readonly string[], groupName: string): Promise<void> {
  return editOffline(tool, disks, ({ config, groups }) => {
    const type = config.groups.find(({ name }) => sameName(name, groupName))?.type;
    if (type === undefined) throw dcrErrors.unknownGroup(groupName, config.groups.map(({ name }) => name).join(", "));
    if (type !== "CSS") groups[type].errors = [];
  });
}

/** Stores the new node next to the configuration in force. Running processes do not look at it before `extend node`. */
export async function extendRegistry(tool: Tool, disks: readonly string[], path: string, isDryRun: boolean): Promise<void> {
  const { config } = await readConfigFile(tool, path);
  await using registry = await Registry.open(tool, disks);
  const plan = async () => {
    const state = await registry.latestState();
    const pending = await registry.pending(state);
    if (pending && !isSameConfig(pending.config, config)) throw dcrErrors.extensionPending(pending.seqno);
    const last = (await registry.settings()).extension?.resize.config;
    const isRepeated = last !== undefined && isSameConfig(last, config) && isSameConfig(state.config, config);
    return isRepeated ? null : { generation: state.generation, resize: extensionOf(state.config, config) };
  };
  // The first check comes before the lock, so that a refusal writes nothing at all.
  const extension = await plan();
  if (extension === null)
    return tool.say(
      text(`[WARNING]${path} has only nodes that were already added; nothing was written`, `[WARNING]${path} 中的节点均已加入，未做修改`),
    );
  const { seqno } = extension.resize;
  for (const { en, zh } of oddities(extension.resize))
    tool.say(text(`[WARNING]node ${seqno} differs from the others: ${en}`, `[WARNING]节点 ${seqno} 与其他节点不同: ${zh}`));
  const names = groupTypes.map((type) => endpointName(config, type, seqno)).join(", ");
  if (isDryRun)
    return tool.say(text(`Node ${seqno} (${names}) can be added; nothing was written`, `可以增加节点 ${seqno}(${names})，未做修改`));
  await using _lock = await lockForTool(tool, registry.disks);
  await registry.changeSettings({ extension: await plan() });
  tool.say(
    text(
      `Node ${seqno} (${names}) is in the DCR; run extend node in dmcssm`,
      `节点 ${seqno}(${names})已写入 DCR，请在 dmcssm 执行 extend node`,
    ),
  );
}

export async function cancelExtension(tool: Tool, disks: readonly string[]): Promise<void> {
  await using registry = await Registry.open(tool, disks);
  await using _lock = await lockForTool(tool, registry.disks);
  await registry.changeSettings({ extension: null });
}

export async function checkRegistry(tool: Tool, disks: readonly string[]): Promise<void> {
  await using registry = await Registry.open(tool, disks);
  await registry.settings();
  await using _voting = await VotingFile.open(tool, (await registry.latestState()).config);
  const problem = await registry.disks.problem();
  if (problem !== null) throw problem;
}

async function editOffline(tool: Tool, disks: readonly string[], edit: (state: ClusterState) => void): Promise<void> {
  await using registry = await Registry.open(tool, disks);
  await refuseWhileRunning(tool, registry.disks.name, (await registry.latestState()).config);
  await using _lock = await lockForTool(tool, registry.disks);
  const state = await registry.latestState();
  edit(state);
  await registry.writeState(offlineWriter, { ...state, version: state.version + 1 });
}
