// Findings for a terminal.
import { type Line, linesText } from '../../../core/base/wrap-text.ts';
import {
  acceptanceAdvice,
  earlierBaseTexts,
  originText,
  resolvedText,
  ROLLBACK_TEXT,
  shownFindings,
  stepText,
  summaryOf,
  groupedUnexamined,
  unexaminedText,
  type LintReport,
  type ReportViewOptions,
  type WrittenFinding,
  type WrittenStep,
} from './report.ts';

export const stepLines = (step: WrittenStep) => [
  `  → ${stepText(step)}`,
  ...step.commands.map((command) => ({ command: `      ${command}` })),
];

function findingLines(finding: WrittenFinding): Line[] {
  const { severity, object, rule, message, steps } = finding;
  const origin = originText(finding);
  return [
    `${severity}: ${object} [${rule}]${origin && ` in ${origin}`}`,
    `  ${message}`,
    ...steps.flatMap(stepLines),
  ];
}

/**
 * Formats the rollback steps. Their commands are indented less than the upgrade's, so that a script
 * that collects the upgrade's commands skips them.
 */
const rollbackLines = (steps: readonly WrittenStep[]) => [
  ROLLBACK_TEXT,
  ...steps.flatMap(({ how, commands }) => [
    `  ← ${how}`,
    ...commands.map((command) => ({ command: `    ${command}` })),
  ]),
];

export function lintText(
  report: LintReport,
  view: ReportViewOptions = {},
  columns?: number,
): string {
  const { accepted, resolved, upgrade, rollback, note } = report;
  const paragraphs = [
    ...shownFindings(report, view).map(findingLines),
    ...accepted.map(({ object, rule, reason }) => [`accepted: ${object} [${rule}]`, `  ${reason}`]),
    ...groupedUnexamined(report).map((application) => [
      `not examined: ${application.name} [${application.deployer}]`,
      ...unexaminedText(application)
        .split('\n')
        .map((line, at) => (at === 0 ? `  ${line}` : { command: `  ${line}` })),
    ]),
    ...(resolved
      ? [[resolvedText(report), ...(upgrade ? [{ command: `      ${upgrade}` }] : [])]]
      : []),
    ...(rollback ? [rollbackLines(rollback)] : []),
    ...(note === undefined ? [] : [[note]]),
    ...earlierBaseTexts(report).map((text) => [text]),
    ...acceptanceAdvice(report, view).map(([text, lines]) => [
      text,
      ...lines.map((command) => ({ command })),
    ]),
    [summaryOf(report, view)],
  ];
  return paragraphs.map((lines) => linesText(lines, columns)).join('\n');
}
