import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const disqlErrors = {
  badLogin: defineError(-12050, () =>
    text(
      "write the login as USER/PASSWORD@host:port or USER/PASSWORD@service",
      "登录串格式应为 USER/PASSWORD@host:port 或 USER/PASSWORD@服务名",
    ),
  ),
  notConnected: defineError(-12051, () =>
    text("not connected; use CONN USER/PASSWORD@host:port", "未连接，请使用 CONN USER/PASSWORD@host:port"),
  ),
  nestedTooDeep: defineError(-12052, (file: string) => text(`scripts are nested too deeply at ${file}`, `脚本嵌套过深: ${file}`)),
  unfinished: defineError(-12054, () => text("the last statement has no semicolon and was not run", "最后一条语句缺少分号，未执行")),
  inputNotUtf8: defineError(-12053, () =>
    text(
      "the input is not UTF-8; for GBK, set DM_INI_ENCODING=GBK and run the file with START",
      "输入不是 UTF-8 编码；GBK 文件请设置 DM_INI_ENCODING=GBK 并用 START 执行",
    ),
  ),
  transactionLost: defineError(-12055, () =>
    text("not run, because its transaction was lost with the connection; run ROLLBACK", "事务已随连接丢失，本语句未执行；请执行 ROLLBACK"),
  ),
  notCommitted: defineError(-12055, () =>
    text("nothing was committed: the transaction was lost with the connection; repeat it", "事务已随连接丢失，未提交任何内容；请重新执行"),
  ),
  uncommitted: defineError(-12056, () =>
    text("there are uncommitted changes; run COMMIT or ROLLBACK first", "存在未提交的修改，请先执行 COMMIT 或 ROLLBACK"),
  ),
  rolledBack: defineError(-12057, () =>
    text(
      "the session ended without COMMIT, so its last changes were rolled back; repeat them with COMMIT, or after SET AUTOCOMMIT ON",
      "会话结束前未执行 COMMIT，最后的修改已回滚；请重新执行并 COMMIT，或先执行 SET AUTOCOMMIT ON",
    ),
  ),
  connectionLost: defineError(-70019, (reason: string) => text(`the connection was lost: ${reason}`, `网络通讯失败: ${reason}`)),
  cannotConnect: defineError(-70028, (reasons: string) => text(`cannot connect: ${reasons}`, `创建SOCKET连接失败: ${reasons}`)),
  switched: defineError(-70065, () =>
    text("the connection was lost and has been switched; check whether the last transaction took effect", "连接异常,切换当前连接成功"),
  ),
};
