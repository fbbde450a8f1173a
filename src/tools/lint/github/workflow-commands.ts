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

/**
 * Disables workflow commands around the text, because text from a pull request may have lines that
 * the runner would execute.
 */
export function asPlainText(text: string): string {
  const token = randomUUID();
  return `::stop-commands::${token}\n${text.trimEnd()}\n::${token}::\n`;
}

export function annotationsOf(report: LintReport): string {
  const { optionsFile, unusedEntries = [] } = report;
  const accepting = (entry: string | undefined) =>
    entry === undefined ? '' : `\nIf this is intended, add to accept in ${optionsFile}: ${entry}`;
  const findings = report.findings.map((finding) => {
    const { severity, rule, object, message, fix, accept, file, line } = finding;
    const title = `${object} (${rule})`;
    return workflowCommand(severity, `${message}\n${fix}${accepting(accept)}`, {
      file,
      line,
      title,
    });
  });
  const unexamined = unexaminedOf(report).flatMap(({ name, reason = '', accepted, accept }) =>
    accepted === undefined
      ? workflowCommand('error', reason + accepting(accept), { title: `${name} was not examined` })
      : [],
  );
  const unused = unusedEntries.map((entry) =>
    workflowCommand('warning', `This entry of accept matches nothing: ${entry}`, {
      file: optionsFile,
    }),
  );
  return [...findings, ...unexamined, ...unused].join('');
}
