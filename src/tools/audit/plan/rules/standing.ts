// Applies the standing rules of `lint` to the objects of a cluster.
import { changeOf } from '../../../lint/plan/change.ts';
import { findProblems } from '../../../lint/plan/find-problems.ts';
import { RULE_NAMES } from '../../../lint/plan/finding.ts';
import { TRAITS } from '../../../lint/plan/rule-traits.ts';
import type { AuditRule } from '../finding.ts';

const SWITCHED_OFF = Object.fromEntries(
  RULE_NAMES.filter((rule) => !TRAITS[rule].isStanding).map((rule) => [rule, () => []]),
);

export const standingRules: AuditRule = ({ manifests }) => {
  const change = changeOf({ current: manifests }, () => undefined);
  return findProblems(change, [], SWITCHED_OFF).map(
    ({ rule, severity, object, message, steps }) => ({ rule, severity, object, message, steps }),
  );
};
