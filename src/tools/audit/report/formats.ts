// A report in Markdown and in SARIF.
import { escapeMarkdown, stepParagraphs } from '../../lint/report/markdown.ts';
import { sarifLog } from '../../lint/report/sarif.ts';
import { AUDIT_RULES } from '../plan/finding.ts';
import type { AuditReport } from './report.ts';
import { summaryOf, type AuditView } from './view.ts';

export function auditMarkdown({ table, groups, notes, summary }: AuditView): string {
  const [head = [], ...rows] = table.map((cells) => cells.map(escapeMarkdown));
  const lines = [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  const paragraphs = [
    '## ordinal audit',
    ...(rows.length === 0 ? [] : [lines.join('\n')]),
    ...groups.flatMap(({ severity, objects, rule, message, steps }) => [
      `### ${severity === 'error' ? 'Error' : 'Warning'}: ${escapeMarkdown(objects)} (${rule})`,
      escapeMarkdown(message),
      ...steps.flatMap(stepParagraphs),
    ]),
    ...notes.map(escapeMarkdown),
    summary,
  ];
  return `${paragraphs.join('\n\n')}\n`;
}

export function auditSarif(report: AuditReport): string {
  const { findings, accepted, notExamined, examined, volumes } = report;
  return sarifLog({
    tool: 'ordinal audit',
    rules: AUDIT_RULES,
    // Objects in a cluster have no file, so `NAMESPACE/KIND/NAME` serves as the file name.
    findings: [...findings, ...accepted].map((finding) => ({
      ...finding,
      file: [finding.namespace ?? [], finding.object].flat().join('/'),
    })),
    gaps: notExamined.map(({ resource, reason, accepted: why }) => ({
      text: `${resource} was not examined: ${reason}`,
      isAccepted: why !== undefined,
    })),
    properties: { summary: summaryOf(report), examined, volumes },
  });
}
