// Findings for a comment on a pull request, or for the summary of a job.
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

export function lintMarkdown(report: LintReport, view: ReportViewOptions): string {
  const { accepted, resolved, upgrade, rollback, note } = report;
  const unexamined = groupedUnexamined(report);
  const paragraphs = [
    '## ordinal lint',
    ...(note === undefined ? [] : [escapeMarkdown(note)]),
    ...shownFindings(report, view).flatMap(findingParagraphs),
    ...(unexamined.length === 0 ? [] : ['### Not examined']),
    ...unexamined.map(
      (application) =>
        `- ${escapeMarkdown(`${application.name} (${application.deployer}): ${unexaminedText(application)}`)}`,
    ),
    ...(resolved ? ['### Upgrade', escapeMarkdown(resolvedText(report))] : []),
    ...(upgrade === undefined ? [] : [codeBlock([upgrade])]),
    ...(rollback ? ['### Rollback', ROLLBACK_TEXT, ...rollback.flatMap(stepParagraphs)] : []),
    ...(accepted.length === 0 ? [] : ['### Accepted']),
    ...accepted.map(
      ({ rule, object, reason }) => `- ${escapeMarkdown(`${object} (${rule}): ${reason}`)}`,
    ),
    ...earlierBaseTexts(report).map(escapeMarkdown),
    ...acceptanceAdvice(report, view).flatMap(([text, lines]) => [
      escapeMarkdown(text),
      codeBlock(lines, 'yaml'),
    ]),
    summaryOf(report, view),
  ];
  return `${paragraphs.join('\n\n')}\n`;
}

/** For a run that has ended without a report. */
export const failureMarkdown = (messages: string) =>
  `## ordinal lint\n\nNothing was examined, because the command failed.\n\n${escapeMarkdown(messages)}\n`;

function findingParagraphs(finding: WrittenFinding): string[] {
  const { severity, object, rule, message, steps } = finding;
  const origin = originText(finding);
  return [
    `### ${severity === 'error' ? 'Error' : 'Warning'}: ${escapeMarkdown(object)} (${rule})`,
    ...(origin === '' ? [] : [escapeMarkdown(`In ${origin}.`)]),
    escapeMarkdown(message),
    ...steps.flatMap(stepParagraphs),
  ];
}

export const stepParagraphs = (step: WrittenStep) => [
  escapeMarkdown(stepText(step)),
  ...(step.commands.length === 0 ? [] : [codeBlock(step.commands)]),
];

/** Names come from the chart, and must not become markup, links or mentions. */
export function escapeMarkdown(text: string): string {
  return text
    .replaceAll(/\s+/g, ' ')
    .split(/(`helm [a-z ]+`)/)
    .map((part, index) => (index % 2 === 1 ? part : part.replaceAll(/[\\`*_[\]<>&|~#]/g, '\\$&')))
    .join('')
    .replaceAll('@', '@&#8203;');
}

function codeBlock(lines: readonly string[], language = 'sh'): string {
  const text = lines.join('\n');
  const longest = (text.match(/`+/g) ?? []).reduce((most, run) => Math.max(most, run.length), 2);
  const fence = '`'.repeat(longest + 1);
  return `${fence}${language}\n${text}\n${fence}`;
}
