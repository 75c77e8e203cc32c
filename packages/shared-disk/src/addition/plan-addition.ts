/** Decides what adding a node writes into which file. The new node follows the names, paths and ports of a model node. */
import { posix } from "node:path";
import { assert, splitWords } from "@skein/base";
import { quoteText } from "@skein/mysql";
import { formatAddress } from "../config/address.ts";
import { dcrIniOf } from "../config/dcr-ini.ts";
import { encodeFile } from "../config/encoding.ts";
import { parseIni, sameName } from "../config/ini.ts";
import { findInstance, malIniOf } from "../config/mal-ini.ts";
import { archivesOf } from "../database/arch-ini.ts";
import { type ControlFile, logSetOf, logSetsOf } from "../database/control-file.ts";
import { dmIniOf } from "../database/dm-ini.ts";
import { type ClusterConfig, type Endpoint, endpointOf, type GroupType, seqnosOf } from "../dcr/core/cluster-config.ts";
import { formatConfig } from "../dcr/core/format-config.ts";
import { allSeqnos } from "../dcr/core/layout.ts";
import { parseConfig } from "../dcr/core/parse-config.ts";
import { errors } from "../errors.ts";
import { text } from "../text.ts";
import { additionErrors } from "./errors.ts";
import { type FileContent, iniOf, withLines, withoutSections, withSection, withValues } from "./ini-file.ts";
import type { DatabaseFiles, NodeFiles } from "./node-files.ts";

export interface AdditionRequest {
  readonly config: ClusterConfig;
  readonly control: ControlFile;
  readonly nodes: readonly NodeFiles[];
  /** One of `nodes` that has a dmserver. */
  readonly modelSeqno: number;
  /** The size of the model's log files. */
  readonly logSizeMb: number;
  /** Where the other nodes reach the new one. */
  readonly host: string;
  /** Where clients reach it. */
  readonly serviceHost: string;
}

export interface Addition {
  readonly seqno: number;
  readonly endpoints: Readonly<Record<GroupType, Endpoint>>;
  /** Null if dm.ctl already has the node's redo log. */
  readonly logStatement: string | null;
  readonly dcrIni: string;
  readonly dmIni: string;
  readonly ownFiles: readonly FileContent[];
  /** Files that the new node's settings name, and that only its operator can provide. */
  readonly neededPaths: readonly string[];
  /** By seqno: what the running nodes read during `extend node`. */
  readonly peerFiles: ReadonlyMap<number, readonly FileContent[]>;
  /** By seqno. */
  readonly monitorFiles: ReadonlyMap<number, readonly FileContent[]>;
  readonly monitorLine: string;
  /** For `extend dcrdisk`, on the model's host. */
  readonly registryFile: FileContent;
}

interface Newcomer extends AdditionRequest {
  readonly model: NodeFiles & { readonly database: DatabaseFiles };
  readonly seqno: number;
  readonly old: Readonly<Record<GroupType, Endpoint>>;
  readonly added: Readonly<Record<GroupType, Endpoint>>;
}

/** A redo log without a node is left from a removal or an earlier attempt, and the database accepts no second one. */
export function nextSeqno(config: ClusterConfig, control: ControlFile): number {
  const candidates = [...logSetsOf(control).map(({ node }) => node), ...allSeqnos];
  const seqno = candidates.find((each) => !seqnosOf(config, "CSS").includes(each));
  if (seqno === undefined) throw additionErrors.full();
  return seqno;
}

export function planAddition(request: AdditionRequest): Addition {
  const node = newcomerOf(request);
  const { seqno, added, model } = node;
  const monitorLine = `CSSM_CSS_IP = ${formatAddress({ host: node.host, port: dcrIniOf(iniOf(model.dcr)).cssPort ?? added.CSS.port })}`;
  const monitorsOf = ({ monitors }: NodeFiles) => monitors.flatMap((file) => withMonitorLine(node, file, monitorLine));
  const [dcr, dm] = [ownDcrIni(node), ownDmIni(node)];
  const { archive } = model.database;
  const copies = [dcr, dm, ...malFilesOf(node, model), ...(archive ? [ownArchIni(node, archive)] : []), ...monitorsOf(model)];
  const { tls } = dmIniOf(iniOf(dm));
  const [fenceProgram = ""] = splitWords(dcrIniOf(iniOf(dcr)).fenceCommand ?? "") ?? [];
  return {
    seqno,
    endpoints: added,
    logStatement: logStatementOf(node),
    dcrIni: renamed(node, dcr.path),
    dmIni: renamed(node, dm.path),
    ownFiles: copies.map((file) => ({ ...file, path: renamed(node, file.path) })),
    neededPaths: [...(tls ? [tls.cert, tls.key] : []), fenceProgram].filter((path) => path.startsWith("/")),
    peerFiles: new Map(node.nodes.map((each) => [each.seqno, [...malFilesOf(node, each), ...peerArchIni(node, each)]])),
    monitorFiles: new Map(node.nodes.map((each) => [each.seqno, monitorsOf(each)])),
    monitorLine,
    registryFile: registryFileOf(node),
  };
}

function newcomerOf(request: AdditionRequest): Newcomer {
  const { config, host } = request;
  const files = request.nodes.find(({ seqno }) => seqno === request.modelSeqno);
  assert(files?.database != null, "the model is a node with a dmserver");
  const model = { ...files, database: files.database };
  for (const each of [host, request.serviceHost]) if (!/^[\w:][\w.:%-]*$/.test(each)) throw additionErrors.badHost(each);
  const seqno = nextSeqno(config, request.control);
  const all = config.groups.flatMap(({ endpoints }) => endpoints);
  const oldOf = (type: GroupType) => {
    const endpoint = endpointOf(config, type, model.seqno);
    assert(endpoint !== undefined, "the model node has all three servers");
    return endpoint;
  };
  const addedOf = (old: Endpoint): Endpoint => ({
    ...old,
    seqno,
    name: numbered(old.name, seqno - model.seqno, (name) => all.some((each) => sameName(each.name, name))),
    host: old.host && host,
    shmKey: old.shmKey && Math.max(...all.map(({ shmKey }) => shmKey)) + 1,
  });
  const old = { CSS: oldOf("CSS"), ASM: oldOf("ASM"), DB: oldOf("DB") };
  return { ...request, model, seqno, old, added: { CSS: addedOf(old.CSS), ASM: addedOf(old.ASM), DB: addedOf(old.DB) } };
}

/** Two nodes after DSC0 comes DSC2, and after DSC01 comes DSC03. */
function numbered(name: string, distance: number, isTaken: (name: string) => boolean): string {
  const [, stem = "", digits = ""] = /^(.*?)(\d*)$/.exec(name) ?? [];
  for (let number = Math.max(0, Number(digits) + distance); ; number++) {
    const candidate = stem + String(number).padStart(digits.length, "0");
    if (!isTaken(candidate)) return candidate;
  }
}

/** Puts the new instance's number wherever the model's instance is named: dsc0_config becomes dsc2_config. */
function renamed({ old, added }: Newcomer, written: string): string {
  const [, stem = "", digits = ""] = /^(.*?)(\d*)$/.exec(old.DB.name) ?? [];
  if (stem === "" || digits === "") return written;
  const pattern = new RegExp(`(?<![a-z\\d])(${stem.replaceAll("$", "[$]")})${digits}(?!\\d)`, "gi");
  return written.replace(pattern, (_, asWritten: string) => asWritten + added.DB.name.slice(stem.length));
}

/** Unlike a local path, one on the shared disks must differ from the model's. */
function sharedPath(node: Newcomer, path: string): string {
  if (renamed(node, path) !== path) return renamed(node, path);
  return path.includes("/") ? `${posix.dirname(path)}/${node.added.DB.name}_${posix.basename(path)}` : `${path}/${node.added.DB.name}`;
}

function logStatementOf(node: Newcomer): string | null {
  if (logSetOf(node.control, node.seqno) !== undefined) return null;
  const paths = logSetOf(node.control, node.model.seqno)?.paths ?? [];
  return `alter database add node logfile ${paths.map((path) => `${quoteText(sharedPath(node, path))} size ${node.logSizeMb}`).join(", ")}`;
}

function ownDcrIni(node: Newcomer): FileContent {
  return withValues(node.model.dcr, ({ key, value }) => {
    if (key === "DMDCR_SEQNO") return String(node.seqno);
    return key === "DMDCR_MAL_PATH" || key.endsWith("_STARTUP_CMD") ? renamed(node, value) : undefined;
  });
}

function ownDmIni(node: Newcomer): FileContent {
  return withValues(node.model.database.dm, ({ key, value }) => {
    if (key === "INSTANCE_NAME") return node.added.DB.name;
    if (key === "LISTEN_IP" && !/^[0.:]*$/.test(value)) return value === node.old.ASM.host ? node.host : node.serviceHost;
    return value.startsWith("/") ? renamed(node, value) : undefined;
  });
}

function malFilesOf(node: Newcomer, { asmMal, database }: NodeFiles): FileContent[] {
  return [withMalSection(node, asmMal, "ASM"), ...(database ? [withMalSection(node, database.mal, "DB")] : [])];
}

function withMalSection(node: Newcomer, file: FileContent, type: GroupType): FileContent {
  const { name } = node.added[type];
  const model = findInstance(malIniOf(iniOf(file)), node.old[type].name);
  if (model === undefined) throw errors.badIni(file.path, text(`${node.old[type].name} is missing`, `缺少 ${node.old[type].name}`));
  // A removed node may have left its section behind.
  const current = withoutSections(file, (section) => {
    const hasAddress = section.optional("MAL_HOST") === node.host && Number(section.optional("MAL_PORT")) === model.port;
    return hasAddress || sameName(section.required("MAL_INST_NAME"), name);
  });
  return withSection(current, model.section.replace(/\d+$/, ""), node.seqno, {
    MAL_INST_NAME: name,
    MAL_HOST: node.host,
    MAL_PORT: model.port,
    MAL_INST_HOST: model.serviceHost && node.serviceHost,
    MAL_INST_PORT: model.servicePort,
  });
}

function ownArchIni(node: Newcomer, file: FileContent): FileContent {
  const own = withValues(file, ({ key, value }) => (key === "ARCH_DEST" && value.startsWith("+") ? archiveOf(node).added : undefined));
  return withRemoteSection(node, own, node.old.DB, archiveOf(node).folder);
}

function peerArchIni(node: Newcomer, { database }: NodeFiles): FileContent[] {
  return database?.archive ? [withRemoteSection(node, database.archive, node.added.DB, archiveOf(node).added)] : [];
}

function withRemoteSection(node: Newcomer, file: FileContent, { name, seqno }: Endpoint, folder: string): FileContent {
  const { fileMb, spaceMb } = archiveOf(node);
  const current = withoutSections(file, (section) => sameName(section.optional("ARCH_DEST") ?? "", node.added.DB.name));
  const settings = { ARCH_TYPE: "REMOTE", ARCH_DEST: name, ARCH_INCOMING_PATH: folder, ARCH_FILE_SIZE: fileMb, ARCH_SPACE_LIMIT: spaceMb };
  return withSection(current, "ARCHIVE_REMOTE", seqno, settings);
}

/** The model's archive, and the folder of the new node's. */
function archiveOf(node: Newcomer) {
  const { database, seqno, dcr } = node.model;
  if (database.archive === null) throw errors.badIni(dcr.path, text("ARCH_INI differs between the nodes", "各节点的 ARCH_INI 不一致"));
  const archive = archivesOf(iniOf(database.archive), [node.old.DB], seqno).get(seqno);
  assert(archive !== undefined, "an archiving node has a LOCAL archive");
  return { ...archive, added: sharedPath(node, archive.folder) };
}

/** Nothing for the monitor of another cluster. */
function withMonitorLine({ config }: Newcomer, file: FileContent, line: string): FileContent[] {
  const { top } = iniOf(file);
  if (Number(top.optional("CSSM_OGUID")) !== config.oguid) return [];
  return [top.all("CSSM_CSS_IP").some((address) => line.endsWith(` ${address}`)) ? file : withLines(file, [line])];
}

function registryFileOf({ config, added, model }: Newcomer): FileContent {
  const groups = config.groups.map((group) => ({ ...group, endpoints: [...group.endpoints, added[group.type]] }));
  const path = posix.join(posix.dirname(model.dcr.path), "dmdcr_cfg_bak.ini");
  const content = formatConfig({ config: { ...config, groups }, errors: {} });
  // A conflict is reported now, before anything has changed.
  parseConfig(parseIni(content, path));
  const { encoding } = model.dcr;
  return { path, bytes: encodeFile(content, encoding), encoding };
}
