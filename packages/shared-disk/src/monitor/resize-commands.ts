import { formatFailure } from "../config/console.ts";
import type { Order } from "../css/core/orders.ts";
import { cssErrors } from "../css/errors.ts";
import { text } from "../text.ts";
import { monitorErrors } from "./errors.ts";
import type { Monitor } from "./monitor.ts";
import { reportSuccess, sendOrder } from "./progress.ts";

export async function extendNode(monitor: Monitor, isDryRun: boolean): Promise<void> {
  await resize(monitor, "EXTEND NODE", { kind: "extend", isDryRun });
}

export async function shrinkNode(monitor: Monitor, seqno: number, isDryRun: boolean): Promise<void> {
  await resize(monitor, `SHRINK NODE ${seqno}`, { kind: "shrink", seqno, isDryRun });
  const statement = `alter database drop node logfile ${seqno};`;
  if (!isDryRun)
    monitor.report(
      text(`To free the node's redo logs, run in disql: ${statement}`, `如需释放该节点的日志文件，请在 disql 执行: ${statement}`),
    );
}

async function resize(monitor: Monitor, name: string, order: Extract<Order, { isDryRun: boolean }>): Promise<void> {
  const command = order.isDryRun ? `${name} CHECK` : name;
  const { resizeId } = await sendOrder(monitor, await monitor.control(), command, order);
  const picture = await monitor.until(({ state }) => state.sequence >= resizeId && state.resize?.id !== resizeId);
  const outcome = picture.state.lastResize;
  if (outcome?.id !== resizeId) throw cssErrors.busy();
  for (const { subject, failure } of outcome.checks) {
    if (failure) monitor.tool.say(`${subject.padEnd(18)}FAILED  ${formatFailure(failure)[monitor.tool.language]}`);
    else if (order.isDryRun) monitor.tool.say(`${subject.padEnd(18)}OK`);
  }
  if (outcome.checks.some(({ failure }) => failure))
    throw order.kind === "extend" ? monitorErrors.extendFailed() : monitorErrors.shrinkFailed();
  reportSuccess(monitor, picture, command);
}
