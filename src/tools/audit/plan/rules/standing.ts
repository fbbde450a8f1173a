// Applies the standing rules of `lint`, which need no change to judge, to the objects of a cluster.
import { dataCategoryOf } from '../../../catalog/plan/contents.ts';
import { outlivesPod } from '../../../catalog/plan/data/data-directories.ts';
import { changeOf } from '../../../lint/plan/change.ts';
import { findProblems } from '../../../lint/plan/find-problems.ts';
import { RULE_NAMES } from '../../../lint/plan/finding.ts';
import { RULE_TRAITS } from '../../../lint/plan/rule-traits.ts';
import { runningDataNotOnPvc } from '../../../lint/plan/rules/data-not-on-pvc.ts';
import type { AuditRule } from '../finding.ts';

const SWITCHED_OFF = Object.fromEntries(
  RULE_NAMES.filter((rule) => !RULE_TRAITS[rule].isStanding).map((rule) => [rule, () => []]),
);

export const staticLintRules: AuditRule = ({ manifests, stores }) => {
  const change = changeOf({ current: manifests }, () => undefined);
  const uncovered = new Set(
    stores
      .filter(({ container }) => dataCategoryOf(container) === 'database')
      .filter(({ offPvc }) => !offPvc.every(outlivesPod))
      .map(({ workload }) => workload.object),
  );
  const rules = { ...SWITCHED_OFF, 'data-not-on-pvc': runningDataNotOnPvc };
  return findProblems(change, [], rules).map(({ rule, object, message, steps, ...own }) => {
    const isGap = rule === 'data-not-on-pvc' && uncovered.has(object);
    return { rule, severity: isGap ? 'error' : own.severity, object, message, steps };
  });
};
