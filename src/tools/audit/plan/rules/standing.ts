// Applies the standing rules of `lint` to the objects of a cluster.
import { changeOf } from '../../../lint/plan/change.ts';
import { findProblems } from '../../../lint/plan/find-problems.ts';
import { RULE_NAMES } from '../../../lint/plan/finding.ts';
import { STANDING_RULES, type AuditRule, type AuditRuleName } from '../finding.ts';

const SWITCHED_OFF = Object.fromEntries(
  RULE_NAMES.filter((rule) => !STANDING_RULES.some((one) => one === rule)).map((rule) => [
    rule,
    () => [],
  ]),
);

export const standingRules: AuditRule = ({ manifests }) => {
  const change = changeOf({ current: manifests }, () => undefined);
  return findProblems(change, [], SWITCHED_OFF).map(
    ({ rule, severity, object, message, steps }) => ({
      rule: rule as AuditRuleName,
      severity,
      object,
      message,
      steps,
    }),
  );
};
