// Findings for a terminal.
import { terminalLine } from '../../base/terminal-text.ts';
import { summaryOf, UPGRADE_TEXT, type LintReport, type WrittenFinding } from './report.ts';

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

export function lintText(report: LintReport): string {
  const { findings, accepted, upgrade, note } = report;
  const paragraphs = [
    ...findings.map(findingLines),
    ...accepted.map(({ object, rule, reason }) => [`accepted: ${object} [${rule}]`, `  ${reason}`]),
    ...(upgrade === undefined ? [] : [[UPGRADE_TEXT, `      ${upgrade}`]]),
    ...(note === undefined ? [] : [[note]]),
    [summaryOf(report)],
  ];
  return paragraphs.map((lines) => `${lines.map(terminalLine).join('\n')}\n`).join('\n');
}
