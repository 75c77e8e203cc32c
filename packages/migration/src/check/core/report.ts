/** The result of prechecks in the shape that scripts read. */
import type { CodedError } from "@skein/base";
import { dmErrors } from "../../errors.ts";
import { blockingNames, classOf, type FindingClass, findingName } from "../../findings.ts";

export type CheckState = "success" | "warn" | "fail";

export interface CheckProblem {
  readonly severity: "warn" | "fail";
  readonly short_error: string;
  readonly self?: string;
  readonly other?: string;
  /** Gives a warning its code and class. One without is a plain note. */
  readonly finding?: CodedError;
}

export interface ReportedProblem extends Omit<CheckProblem, "finding"> {
  readonly code?: number;
  readonly class?: FindingClass;
  /** The name by which to accept it, as long as it blocks. */
  readonly accept?: string;
}

export interface CheckResult {
  readonly id: number;
  readonly name: string;
  readonly desc: string;
  readonly state: CheckState;
  readonly errors?: readonly ReportedProblem[];
  readonly instruction?: string;
  /** `address of db instance - host:port` */
  readonly extra?: string;
}

export interface CheckReport {
  readonly results: readonly CheckResult[];
  readonly summary: {
    readonly passed: boolean;
    readonly total: number;
    readonly successful: number;
    readonly failed: number;
    readonly warning: number;
  };
}

export function reportedProblem({ finding, ...problem }: CheckProblem, accept: readonly string[]): ReportedProblem {
  if (problem.severity === "fail") return problem;
  const { code } = finding ?? dmErrors.note;
  const blocks = finding !== undefined && blockingNames([finding], accept).length > 0;
  return { ...problem, code, class: classOf(code), ...(blocks ? { accept: findingName(finding) } : {}) };
}

const blocks = ({ errors = [] }: CheckResult): boolean => errors.some(({ accept }) => accept !== undefined);

/** Successes are counted, not listed; the lists are cut to the counts that the user asked for, failures first. What blocks is never cut. */
export function reportOf(
  results: readonly CheckResult[],
  limits: { readonly errorsMax: number; readonly warningsMax: number },
): CheckReport {
  const count = (state: CheckState) => results.filter((result) => result.state === state).length;
  const failed = results.filter(({ state }) => state === "fail").slice(0, Math.max(0, limits.errorsMax));
  const warned = results.filter(({ state }) => state === "warn").filter((result, at) => at < limits.warningsMax || blocks(result));
  return {
    results: [...failed, ...warned],
    summary: {
      passed: count("fail") === 0 && !results.some(blocks),
      total: results.length,
      successful: count("success"),
      failed: count("fail"),
      warning: count("warn"),
    },
  };
}

export const checkHead = "fail to check synchronization configuration with type";

/** The report as it stands inside the messages. */
export function detailOf(report: CheckReport): string {
  return JSON.stringify(report, null, "\t").replaceAll("\n", "\n\t");
}

/** The failures and warnings inside such a message. */
export function findingsIn(message: string): readonly CheckResult[] {
  const detail = /\tdetail: (\{\n.*\n\t\})/s.exec(message)?.[1];
  return detail === undefined ? [] : (JSON.parse(detail) as CheckReport).results;
}

/** The message of `check-task` and `start-task` when no check failed; empty if none ran. */
export function passedText(report: CheckReport): string {
  if (report.summary.total === 0) return "";
  if (report.summary.warning === 0) return "pre-check is passed. ";
  return `${checkHead}: no errors but some warnings\n    \tdetail: ${detailOf(report)}`;
}

export const fail = (text: string): CheckProblem[] => [{ severity: "fail", short_error: text }];
/** A note. Whatever may leave rows or definitions wrong is `found` instead. */
export const warn = (text: string): CheckProblem[] => [{ severity: "warn", short_error: text }];
export const found = (finding: CodedError): CheckProblem => ({ severity: "warn", short_error: finding.message, finding });
export const missedTables = (reason: string): CheckProblem[] => [found(dmErrors.tablesMissed([reason]))];
export const missedChanges = (reason: string): CheckProblem[] => [found(dmErrors.changesMissed([reason]))];
