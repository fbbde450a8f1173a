// Findings as people and programs get them, with commands to paste into a shell.
import type { RuleName } from '../plan/finding.ts';

export interface WrittenStep {
  readonly how: string;
  readonly commands: readonly string[];
}

export interface WrittenFinding {
  readonly rule: RuleName;
  readonly severity: 'error' | 'warning';
  /** `statefulset/db`. */
  readonly object: string;
  readonly namespace?: string;
  readonly message: string;
  /** The steps as one text, with each command on a line of its own. */
  readonly fix: string;
  readonly steps: readonly WrittenStep[];
}

export interface LintReport {
  readonly findings: readonly WrittenFinding[];
  readonly accepted: readonly (WrittenFinding & { readonly reason: string })[];
  /** The command that upgrades safely after the commands of all errors, if they are enough. */
  readonly upgrade?: string;
  /** What the commands assume. */
  readonly note?: string;
}

export const hasErrors = ({ findings }: LintReport) =>
  findings.some(({ severity }) => severity === 'error');

/** `1 error and 2 warnings.` */
export function summaryOf({ findings, accepted }: LintReport): string {
  const counted = (severity: string) => {
    const { length } = findings.filter((finding) => finding.severity === severity);
    return `${length === 0 ? 'no' : length} ${severity}${length === 1 ? '' : 's'}`;
  };
  const rest = accepted.length === 0 ? '' : `, besides ${accepted.length} accepted`;
  return `Found ${counted('error')} and ${counted('warning')}${rest}.`;
}

export const UPGRADE_TEXT = 'After the commands of all errors, this upgrade keeps the data:';
