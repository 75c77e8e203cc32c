import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const serverErrors = {
  mountStart: defineError(-127, () => text("a node of a cluster cannot start in MOUNT", "DSC不支持MOUNT启动")),
  mounted: defineError(-510, () => text("the instance is in MOUNT; run ALTER DATABASE OPEN", "系统处于MOUNT状态")),
  notMounted: defineError(-514, () => text("the instance is not in MOUNT; run ALTER DATABASE MOUNT", "系统未处于MOUNT状态")),
  suspended: defineError(-515, () => text("the instance is suspended; run ALTER DATABASE OPEN", "系统处于SUSPEND状态")),
  resizing: defineError(-11803, (seqno: number) =>
    text(`node ${seqno} is being added or removed; try again afterwards`, `正在增加或删除节点 ${seqno}，请稍后重试`),
  ),
  notInMal: defineError(-11804, (self: string, other: string, file: string) =>
    text(`MAL file on node ${self} lacks ${other}; add it to ${file}`, `节点 ${self} 的 MAL 文件缺少 ${other}，请添加到 ${file}`),
  ),
  noLogSet: defineError(-11805, (seqno: number) =>
    text(
      `no redo log set for node ${seqno} in dm.ctl; for a new node, run ALTER DATABASE ADD NODE LOGFILE`,
      `dm.ctl 中没有节点 ${seqno} 的日志，无需删除；新增节点须先执行 ALTER DATABASE ADD NODE LOGFILE`,
    ),
  ),
  fileOfDatabase: defineError(-12001, (path: string, tablespace: string) =>
    text(
      `${path} is a file of the database (${tablespace}) and must stay; choose another path`,
      `${path} 是数据库正在使用的文件(${tablespace})，不能删除；请更换路径`,
    ),
  ),
  otherInstance: defineError(-12010, (name: string, expected: string) =>
    text(
      `INSTANCE_NAME is ${name}, but DMDCR_SEQNO belongs to ${expected}; correct one of them`,
      `INSTANCE_NAME 为 ${name}，但 DMDCR_SEQNO 对应 ${expected}`,
    ),
  ),
  notInSync: defineError(-12011, (own: string, others: string) =>
    text(
      `dm.ini has ${own}, but the running nodes have ${others}; set this MUST_SYNC parameter to the same value on all nodes`,
      `dm.ini 中为 ${own}，而运行中的节点为 ${others}；MUST_SYNC 参数必须一致`,
    ),
  ),
  standby: defineError(-12012, () =>
    text("a STANDBY database is read-only; run ALTER DATABASE MOUNT, then NORMAL or PRIMARY, then OPEN", "STANDBY 模式下不能修改数据"),
  ),
  badLogFile: defineError(-12013, (path: string) =>
    text(
      `the log file ${path} needs an ASM path of its own and a SIZE of 64 to 8192`,
      `日志文件 ${path} 必须使用唯一的 ASM 路径，SIZE 范围 64 到 8192`,
    ),
  ),
  unusedLogSet: defineError(-12014, (seqno: number) =>
    text(
      `node ${seqno} is not in the cluster, but already has different log files; add the node with those, or run ALTER DATABASE DROP NODE LOGFILE ${seqno}`,
      `节点 ${seqno} 已有日志但不在集群中，请先增加该节点，或执行 ALTER DATABASE DROP NODE LOGFILE ${seqno}`,
    ),
  ),
  logSetInUse: defineError(-12015, (seqno: number) =>
    text(
      `node ${seqno} is in the cluster; run "shrink node ${seqno}" in dmcssm first`,
      `节点 ${seqno} 仍在集群中，请先在 dmcssm 执行 shrink node ${seqno}`,
    ),
  ),
  full: defineError(-12016, () => text("the database already has 8 nodes", "数据库已有 8 个节点")),
  unsupported: defineError(-12017, (what: string) => text(`this server does not support ${what}`, `不支持 ${what}`)),
  cannotListen: defineError(-12018, (address: string, reason: string) =>
    text(
      `cannot listen on ${address}: ${reason}; check PORT_NUM and LISTEN_IP`,
      `无法监听 ${address}: ${reason}，请检查 PORT_NUM 和 LISTEN_IP`,
    ),
  ),
  otherArchive: defineError(-12020, (name: string, folder: string) =>
    text(
      `${name} archives to ${folder}; set its ARCH_INCOMING_PATH in dmarch.ini to that directory`,
      `${name} 的归档目录为 ${folder}，请修改 dmarch.ini 中的 ARCH_INCOMING_PATH`,
    ),
  ),
  unknownParameter: defineError(-12021, (name: string) =>
    text(`${name} is not a parameter; see V$DM_INI`, `参数 ${name} 不存在，参见 V$DM_INI`),
  ),
  staticParameter: defineError(-12022, (name: string) =>
    text(`${name} is a static parameter; set it with scope 2, then restart the server`, `${name} 是静态参数，请使用 SCOPE 2`),
  ),
  foreignLogFile: defineError(-12023, (path: string) =>
    text(
      `${path} is not in this node's V$RLOGFILE; connect to the node that it belongs to`,
      `${path} 不在本节点的 V$RLOGFILE 中，请连接其所属的节点`,
    ),
  ),
  logShrinks: defineError(-12024, (path: string, sizeMb: number) =>
    text(`${path} has ${sizeMb} MB, and can only grow`, `${path} 的大小为 ${sizeMb} MB，只能增大`),
  ),
  tooManyLogFiles: defineError(-12025, (countMax: number) =>
    text(`a node has at most ${countMax} log files; use RESIZE LOGFILE`, `每个节点最多 ${countMax} 个日志文件，请使用 RESIZE LOGFILE`),
  ),
  notNormal: defineError(-12026, () =>
    text("the database is not in NORMAL mode; run ALTER DATABASE NORMAL", "数据库不处于 NORMAL 模式，请执行 ALTER DATABASE NORMAL"),
  ),
  malMoved: defineError(-12019, (name: string, file: string) =>
    text(
      `${file} changes the address of ${name}, which is running; restore the previous address`,
      `${file} 修改了运行中的 ${name} 的地址，请恢复`,
    ),
  ),
};
