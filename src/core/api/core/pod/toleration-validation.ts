// Taints of nodes and tolerations of pods.
import type { Taint, Toleration, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  duplicate,
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { validateLabelValue } from '../../meta/names.ts';
import { qualifiedName, type Causes } from '../field-rules.ts';

const EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];

export function validateTolerations(tolerations: readonly Toleration[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  tolerations.forEach((toleration, i) => {
    addAll(causes, validateToleration(toleration, path.index(i)));
  });
  return causes;
}

function validateToleration(toleration: Toleration, path: FieldPath): Causes {
  const { key = '', operator = '', value = '', effect = '', tolerationSeconds } = toleration;
  const operatorPath = path.child('operator');
  const effectPath = path.child('effect');
  const causes: StatusCause[] = [];
  if (key !== '') addAll(causes, qualifiedName(key, path.child('key')));
  else if (operator !== 'Exists') {
    causes.push(
      invalidValue(
        operatorPath,
        operator,
        'operator must be Exists when `key` is empty, which means "match all values and all keys"',
      ),
    );
  }
  if (tolerationSeconds !== undefined && effect !== 'NoExecute') {
    const message = "effect must be 'NoExecute' when `tolerationSeconds` is set";
    causes.push(invalidValue(effectPath, effect, message));
  }
  if (operator === 'Equal' || operator === '') {
    const messages = validateLabelValue(value);
    if (messages.length > 0) causes.push(invalidValue(operatorPath, value, messages.join(';')));
  } else if (operator === 'Exists') {
    const message = "value must be empty when `operator` is 'Exists'";
    if (value !== '') causes.push(invalidValue(operatorPath, value, message));
  } else {
    // Lt and Gt are rejected because their feature gate is off, but upstream's message for them
    // still lists them as supported.
    const comparison = operator === 'Lt' || operator === 'Gt' ? ['Lt', 'Gt'] : [];
    causes.push(notSupported(operatorPath, operator, ['Equal', 'Exists', ...comparison]));
  }
  if (effect !== '' && !EFFECTS.includes(effect))
    causes.push(notSupported(effectPath, effect, EFFECTS));
  return causes;
}

/**
 * An update may add tolerations to a pod. In an existing toleration, only `tolerationSeconds` may
 * change (API-925).
 */
export function validateOnlyAddedTolerations(
  tolerations: readonly Toleration[],
  old: readonly Toleration[],
  path: FieldPath,
): Causes {
  const identity = ({ key, operator, value, effect }: Toleration) =>
    JSON.stringify([key, operator, value, effect]);
  const now = new Set(tolerations.map(identity));
  if (old.every((before) => now.has(identity(before))))
    return validateTolerations(tolerations, path);
  return [forbidden(path, 'existing toleration can not be modified except its tolerationSeconds')];
}

export function validateTaints(taints: readonly Taint[], path: FieldPath): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [i, taint] of taints.entries()) {
    const key = taint.key ?? '';
    const value = taint.value ?? '';
    const effect = taint.effect ?? '';
    const taintPath = path.index(i);
    addAll(causes, qualifiedName(key, taintPath.child('key')));
    const messages = validateLabelValue(value);
    if (messages.length > 0) {
      causes.push(invalidValue(taintPath.child('value'), value, messages.join(';')));
    }
    const effectPath = taintPath.child('effect');
    if (effect === '') causes.push(required(effectPath));
    else if (!EFFECTS.includes(effect)) causes.push(notSupported(effectPath, effect, EFFECTS));
    const identity = `${effect} ${key}`;
    if (seen.has(identity)) {
      const shown = { Key: key, Value: value, Effect: effect, TimeAdded: taint.timeAdded ?? null };
      const cause = duplicate(taintPath, shown);
      const detail = 'taints must be unique by key and effect pair';
      causes.push({ ...cause, message: `${cause.message ?? ''}: ${detail}` });
    }
    seen.add(identity);
  }
  return causes;
}
