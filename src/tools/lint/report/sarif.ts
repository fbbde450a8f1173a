// Findings in SARIF 2.1.0, in the form that GitHub's code scanning needs.
import { createHash } from 'node:crypto';
import { VERSION } from '../../../core/base/version.ts';
import { RULES } from '../plan/finding.ts';
import type { SourceLocation } from '../plan/repository/rendered-application.ts';
import {
  summaryOf,
  unexaminedOf,
  unexaminedText,
  type LintReport,
  type WrittenFinding,
} from './report.ts';

/** Outside a repository, `places` has an entry for each finding, and then for each accepted one. */
export function lintSarif(report: LintReport, places: readonly SourceLocation[] = []): string {
  const all = [...report.findings, ...report.accepted];
  const { examined, applications } = report;
  return sarifLog({
    tool: 'ordinal lint',
    rules: RULES,
    findings: all.map((finding, index) => ({ ...finding, ...places[index] })),
    gaps:
      applications &&
      unexaminedOf(report).map((application) => ({
        text: `${application.name} was not examined: ${unexaminedText(application)}`,
        isAccepted: application.accepted !== undefined,
      })),
    properties: { summary: summaryOf(report, { listsEach: true }), examined, applications },
  });
}

interface Run {
  readonly tool: string;
  /** The descriptions of the rules, by name. */
  readonly rules: Readonly<Record<string, string>>;
  /** An accepted finding has a reason. */
  readonly findings: readonly (WrittenFinding<string> & { readonly reason?: string })[];
  /** What was not examined. */
  readonly gaps: readonly { readonly text: string; readonly isAccepted: boolean }[] | undefined;
  readonly properties: object;
}

export function sarifLog({ findings, gaps, properties, ...run }: Run): string {
  const names = Object.keys(run.rules);
  const counts = new Map<string, number>();
  const results = findings.map((finding) => {
    const { rule, severity, object, namespace = '', message, fix, reason } = finding;
    const { file = '', line = 1 } = finding;
    const identity = [rule, namespace, object, finding.application ?? []].flat().join('/');
    counts.set(identity, (counts.get(identity) ?? 0) + 1);
    const hash = createHash('sha256').update(identity).digest('hex').slice(0, 16);
    const uri = file.split(/[\\/]/).map(encodeURIComponent).join('/');
    const advice = reason === undefined ? fix : `Accepted: ${reason}`;
    return {
      ruleId: rule,
      ruleIndex: names.indexOf(rule),
      // GitHub ignores `suppressions`, and would fail a pull request for an accepted error.
      level: reason === undefined ? severity : 'note',
      message: { text: withoutLinks(`${object}: ${message}\n${advice}`) },
      locations: [
        {
          physicalLocation: { artifactLocation: { uri }, region: { startLine: line } },
          logicalLocations: [{ name: object, kind: 'resource' }],
        },
      ],
      // GitHub reads only `primaryLocationLineHash`. Its value stays the same when the object moves
      // within its file.
      partialFingerprints: {
        'object/v1': identity,
        primaryLocationLineHash: `${hash}:${counts.get(identity)}`,
      },
      ...(reason !== undefined && { suppressions: [{ kind: 'external', justification: reason }] }),
    };
  });
  const rules = Object.entries(run.rules).map(([id, text]) => {
    const description = { text };
    return { id, shortDescription: description, fullDescription: description, help: description };
  });
  const tool = { driver: { name: run.tool, version: VERSION, rules } };
  const toolExecutionNotifications = (gaps ?? []).map(({ text, isAccepted }) => ({
    level: isAccepted ? 'note' : 'error',
    message: { text: withoutLinks(text) },
  }));
  const executionSuccessful = toolExecutionNotifications.every(({ level }) => level !== 'error');
  const invocations = gaps && [{ executionSuccessful, toolExecutionNotifications }];
  const $schema = 'https://json.schemastore.org/sarif-2.1.0.json';
  const log = { $schema, version: '2.1.0', runs: [{ tool, invocations, results, properties }] };
  return `${JSON.stringify(log, null, 2)}\n`;
}

/**
 * Escapes the brackets in lines that contain `[text](target)`, which SARIF would render as a link.
 * Other lines are left alone, because commands contain brackets.
 */
const withoutLinks = (text: string) =>
  text.replaceAll(/^.*\]\(.*$/gm, (line) => line.replaceAll(/[[\]\\]/g, '\\$&'));
