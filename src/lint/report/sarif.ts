// Findings in SARIF 2.1.0, in the form that GitHub's code scanning needs.
import { createHash } from 'node:crypto';
import { VERSION } from '../../base/version.ts';
import { RULE_NAMES, RULES } from '../plan/finding.ts';
import type { Place } from '../plan/repository/rendered-application.ts';
import {
  summaryOf,
  unexaminedOf,
  unexaminedText,
  type LintReport,
  type WrittenFinding,
} from './report.ts';

/** Outside a repository, `places` has an entry for each finding, and then for each accepted one. */
export function lintSarif(report: LintReport, places: readonly Place[] = []): string {
  const all: (WrittenFinding & { reason?: string })[] = [...report.findings, ...report.accepted];
  const counts = new Map<string, number>();
  const results = all.map((finding, index) => {
    const { rule, severity, object, namespace = '', message, fix, reason } = finding;
    const { file = '', line = 1 } = places[index] ?? finding;
    const identity = [rule, namespace, object, finding.application ?? []].flat().join('/');
    counts.set(identity, (counts.get(identity) ?? 0) + 1);
    const hash = createHash('sha256').update(identity).digest('hex').slice(0, 16);
    const uri = file.split(/[\\/]/).map(encodeURIComponent).join('/');
    const advice = reason === undefined ? fix : `Accepted: ${reason}`;
    return {
      ruleId: rule,
      ruleIndex: RULE_NAMES.indexOf(rule),
      // GitHub ignores `suppressions`, and would fail a pull request for an accepted error.
      level: reason === undefined ? severity : 'note',
      message: { text: withoutLinks(`${object}: ${message}\n${advice}`) },
      locations: [
        {
          physicalLocation: { artifactLocation: { uri }, region: { startLine: line } },
          logicalLocations: [{ name: object, kind: 'resource' }],
        },
      ],
      // GitHub reads only the second, which is the same wherever the object moves in its file.
      partialFingerprints: {
        'object/v1': identity,
        primaryLocationLineHash: `${hash}:${counts.get(identity)}`,
      },
      ...(reason !== undefined && { suppressions: [{ kind: 'external', justification: reason }] }),
    };
  });
  const rules = RULE_NAMES.map((id) => {
    const description = { text: RULES[id] };
    return { id, shortDescription: description, fullDescription: description, help: description };
  });
  const tool = { driver: { name: 'ordinal lint', version: VERSION, rules } };
  const properties = {
    summary: summaryOf(report, {}),
    examined: report.examined,
    applications: report.applications,
  };
  const toolExecutionNotifications = unexaminedOf(report).map((one) => ({
    level: one.accepted === undefined ? 'error' : 'note',
    message: { text: withoutLinks(`${one.name} was not examined: ${unexaminedText(one)}`) },
  }));
  const executionSuccessful = toolExecutionNotifications.every(({ level }) => level !== 'error');
  const invocations = report.applications && [{ executionSuccessful, toolExecutionNotifications }];
  const $schema = 'https://json.schemastore.org/sarif-2.1.0.json';
  const log = { $schema, version: '2.1.0', runs: [{ tool, invocations, results, properties }] };
  return `${JSON.stringify(log, null, 2)}\n`;
}

/** In a message, `[text](target)` is a link. Other brackets stay, because commands have them. */
const withoutLinks = (text: string) =>
  text.replaceAll(/^.*\]\(.*$/gm, (line) => line.replaceAll(/[[\]\\]/g, '\\$&'));
