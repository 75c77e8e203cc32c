/** The lines that frame a command. Operators' scripts wait for them. */
import type { Order } from "../css/core/orders.ts";
import { activeSeqnos, type Picture } from "../css/core/picture.ts";
import { type Text, text } from "../text.ts";
import type { Css, Monitor } from "./monitor.ts";

export function notice(css: string, command: string): Text {
  return text(`Notify CSS(${css}) to execute ${command}`, `通知CSS(${css})执行${command}`);
}

export function fullName({ name, seqno }: Css): string {
  return `${name}, seqno:${seqno}`;
}

export function succeeded({ en, zh }: Text): Text {
  return text(`${en} success`, `${zh}成功`);
}

export function sendOrder(monitor: Monitor, control: Css, command: string, order: Order): Promise<{ readonly resizeId: number }> {
  monitor.report(notice(fullName(control), command));
  return monitor.change(control, "order", order);
}

export function reportCleanup(monitor: Monitor, picture: Picture): void {
  monitor.report(text("Notify the active CSS nodes to clean up", "通知当前活动的CSS执行清理操作"));
  for (const seqno of activeSeqnos(picture, "CSS"))
    monitor.report(succeeded(text(`Clean request of CSS(${seqno})`, `清理CSS(${seqno})请求`)));
}

export function reportSuccess(monitor: Monitor, picture: Picture, command: string): void {
  reportCleanup(monitor, picture);
  monitor.report(succeeded(text(`Command ${command} execute`, `命令${command}执行`)));
}
