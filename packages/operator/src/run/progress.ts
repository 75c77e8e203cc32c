/** A line for each finished job and, on a terminal, live lines for the running ones. */
import type { Clock, Timer } from "@skein/base";
import type { Output } from "./output.ts";

export interface Progress {
  stage(title: string, number: number, count: number): void;
  /** `work` reports what it is doing through its argument. */
  job(label: string, work: (report: Report) => Promise<void>): Promise<void>;
  warn(message: string): void;
}

export type Report = (activity: string) => void;

const frames = "⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏";
const frameMs = 100;
/** A slow job also gets a permanent line this often, so that logs show what it waited for. */
const reminderMs = 15_000;

export function createProgress(clock: Clock, output: Output): Progress {
  const running = new Set<{ label: string; activity: string; startMs: number; remindMs: number }>();
  const elapsed = (startMs: number) => `${((clock.monotonicMs() - startMs) / 1000).toFixed(1)} s`;
  let timer: Timer | undefined;
  const draw = () => {
    const nowMs = clock.monotonicMs();
    for (const job of running) {
      if (nowMs < job.remindMs) continue;
      job.remindMs = nowMs + reminderMs;
      output.info(`  - ${job.label} ... ${job.activity} (${elapsed(job.startMs)})`);
    }
    const frame = frames[Math.trunc(nowMs / frameMs) % frames.length];
    output.status([...running].map((job) => `  ${frame} ${job.label} (${elapsed(job.startMs)}) ${job.activity}`));
    timer?.cancel();
    if (running.size > 0) timer = clock.timer(frameMs, draw);
  };
  return {
    stage: (title, number, count) => output.info(output.paint("bold", `+ [${number}/${count}] ${title}`)),
    warn: (message) => output.warn(output.paint("yellow", message)),
    job: async (label, work) => {
      const job = { label, activity: "", startMs: clock.monotonicMs(), remindMs: clock.monotonicMs() + reminderMs };
      let outcome = output.paint("red", "Error");
      running.add(job);
      draw();
      try {
        await work((activity) => {
          job.activity = activity.replaceAll(/\s+/g, " ");
        });
        outcome = output.paint("green", "Done");
      } finally {
        running.delete(job);
        output.info(`  - ${label} ... ${outcome} (${elapsed(job.startMs)})`);
        draw();
      }
    },
  };
}
