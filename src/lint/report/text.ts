// Findings for a terminal.
import { terminalLine } from '../../base/terminal-text.ts';
import {
  resolvedText,
  ROLLBACK_TEXT,
  shownFindings,
  summaryOf,
  type LintReport,
  type View,
  type WrittenFinding,
  type WrittenStep,
} from './report.ts';

function findingLines(finding: WrittenFinding): string[] {
  const { severity, object, rule, message, steps } = finding;
  return [
    `${severity}: ${object} [${rule}]`,
    `  ${message}`,
    ...steps.flatMap(({ how, commands }) => [
      `  → ${how}`,
      ...commands.map((command) => `      ${command}`),
    ]),
  ];
}

/** The commands are indented less than those of the way forward, which a script may collect. */
const rollbackLines = (steps: readonly WrittenStep[]) => [
  ROLLBACK_TEXT,
  ...steps.flatMap(({ how, commands }) => [`  ← ${how}`, ...commands.map((one) => `    ${one}`)]),
];

export function lintText(report: LintReport, view: View = {}): string {
  const { accepted, resolved, upgrade, rollback, note } = report;
  const paragraphs = [
    ...shownFindings(report, view).map(findingLines),
    ...accepted.map(({ object, rule, reason }) => [`accepted: ${object} [${rule}]`, `  ${reason}`]),
    ...(resolved ? [[resolvedText(report), ...(upgrade ? [`      ${upgrade}`] : [])]] : []),
    ...(rollback ? [rollbackLines(rollback)] : []),
    ...(note === undefined ? [] : [[note]]),
    [summaryOf(report, view)],
  ];
  return paragraphs.map((lines) => `${lines.map(terminalLine).join('\n')}\n`).join('\n');
}
