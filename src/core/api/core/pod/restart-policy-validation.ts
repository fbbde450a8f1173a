// Restart policies of single containers and the rules that refine them.
import type { Container, StatusCause } from '../../generated/types.ts';
import { notSupported, required, tooMany, type FieldPath } from '../../meta/field-errors.ts';
import type { Causes } from '../field-rules.ts';

const POLICIES = ['Always', 'Never', 'OnFailure'];
const ACTIONS = ['Restart', 'RestartAllContainers'];
const OPERATORS = ['In', 'NotIn'];
const MAX_RULES = 20;
const MAX_EXIT_CODES = 255;
const NEEDED = 'must specify restartPolicy when restart rules are used';

/**
 * Validates an init container's restart policy. If it has rules but no policy, the missing policy
 * is reported and the rules are not validated.
 */
export function validateInitRestartPolicy(container: Container, path: FieldPath): Causes {
  const { restartPolicy: policy, restartPolicyRules: rules = [] } = container;
  if (policy !== undefined) return validateRestartPolicy(container, path);
  return rules.length > 0 ? [required(path.child('restartPolicy'), NEEDED)] : [];
}

/** The policy and rules of a container at `path`. */
export function validateRestartPolicy(container: Container, path: FieldPath): Causes {
  const { restartPolicy: policy, restartPolicyRules: rules = [] } = container;
  const policyPath = path.child('restartPolicy');
  const causes: StatusCause[] = [];
  if (policy === undefined) {
    if (rules.length === 0) return causes;
    causes.push(required(policyPath, NEEDED));
  } else if (!POLICIES.includes(policy)) causes.push(notSupported(policyPath, policy, POLICIES));
  const rulesPath = path.child('restartPolicyRules');
  if (rules.length > MAX_RULES) causes.push(tooMany(rulesPath, rules.length, MAX_RULES));
  for (const [i, { action = '', exitCodes }] of rules.entries()) {
    const rulePath = rulesPath.index(i);
    if (!ACTIONS.includes(action))
      causes.push(notSupported(rulePath.child('action'), action, ACTIONS));
    const codesPath = rulePath.child('exitCodes');
    if (exitCodes === undefined) {
      causes.push(required(codesPath, 'must be specified'));
      continue;
    }
    const operator = exitCodes.operator ?? '';
    const values = exitCodes.values ?? [];
    if (!OPERATORS.includes(operator)) {
      causes.push(notSupported(codesPath.child('operator'), operator, OPERATORS));
    }
    if (values.length > MAX_EXIT_CODES) {
      causes.push(tooMany(codesPath.child('values'), values.length, MAX_EXIT_CODES));
    }
  }
  return causes;
}
