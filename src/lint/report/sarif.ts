// Findings in SARIF 2.1.0, which code scanning services read.
import { VERSION } from '../../base/version.ts';
import { RULE_NAMES, RULES } from '../plan/finding.ts';
import type { LintReport, WrittenFinding } from './report.ts';

/** Rendered objects have no lines, so all results point at the application's `file`. */
export function lintSarif({ findings, accepted }: LintReport, file: string): string {
  const uri = file.split(/[\\/]/).map(encodeURIComponent).join('/');
  const resultOf = ({ rule, severity, object, namespace = '', message, fix }: WrittenFinding) => ({
    ruleId: rule,
    ruleIndex: RULE_NAMES.indexOf(rule),
    level: severity,
    message: { text: `${object}: ${message}\n${fix}` },
    locations: [
      {
        physicalLocation: { artifactLocation: { uri }, region: { startLine: 1 } },
        logicalLocations: [{ name: object, kind: 'resource' }],
      },
    ],
    partialFingerprints: { 'object/v1': `${rule}/${namespace}/${object}` },
  });
  const results = [
    ...findings.map(resultOf),
    ...accepted.map((finding) => ({
      ...resultOf(finding),
      suppressions: [{ kind: 'external', justification: finding.reason }],
    })),
  ];
  const rules = RULE_NAMES.map((id) => ({ id, shortDescription: { text: RULES[id] } }));
  const tool = { driver: { name: 'ordinal lint', version: VERSION, rules } };
  const $schema = 'https://json.schemastore.org/sarif-2.1.0.json';
  return `${JSON.stringify({ $schema, version: '2.1.0', runs: [{ tool, results }] }, null, 2)}\n`;
}
