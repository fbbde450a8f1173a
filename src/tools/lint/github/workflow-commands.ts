// The lines with which a step talks to GitHub's runner.
import { randomUUID } from 'node:crypto';
import { unexaminedOf, type LintReport } from '../report/report.ts';

type Properties = Readonly<Record<string, string | number | undefined>>;

const escaped = (text: string) => text.replaceAll(/[%\r\n]/g, encodeURIComponent);

export function workflowCommand(
  name: string,
  message: string,
  properties: Properties = {},
): string {
  const list = Object.entries(properties).flatMap(([key, value]) =>
    value === undefined
      ? []
      : `${key}=${escaped(String(value)).replaceAll(/[:,]/g, encodeURIComponent)}`,
  );
  return `::${[name, list.join(',')].join(' ').trim()}::${escaped(message)}\n`;
}

/** Text from a pull request may have lines that the runner would take for commands. */
export function asPlainText(text: string): string {
  const token = randomUUID();
  return `::stop-commands::${token}\n${text.trimEnd()}\n::${token}::\n`;
}

export function annotationsOf(report: LintReport): string {
  const findings = report.findings.map(({ severity, rule, object, message, fix, file, line }) =>
    workflowCommand(severity, `${message}\n${fix}`, { file, line, title: `${object} (${rule})` }),
  );
  const unexamined = unexaminedOf(report).flatMap(({ name, reason = '', accepted }) =>
    accepted === undefined
      ? workflowCommand('error', reason, { title: `${name} was not examined` })
      : [],
  );
  return [...findings, ...unexamined].join('');
}
