// Conditions of the standard type, `metav1.Condition`.
import type { Condition, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateQualifiedName } from '../meta/names.ts';
import { isBlank, type Causes } from './field-rules.ts';

const REASON = '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?';
const REASON_LIMIT = 1024;
const MESSAGE_LIMIT = 32 * 1024;

/** The rules of the standard condition type. */
export function validateConditions(conditions: readonly Condition[], list: FieldPath): Causes {
  const causes: StatusCause[] = [];
  const types = new Set<string>();
  for (const [i, condition] of conditions.entries()) {
    const path = list.index(i);
    const given: Partial<typeof condition> = condition;
    const { type = '', status = '', reason = '', lastTransitionTime } = given;
    if (types.has(type)) causes.push(duplicate(path.child('type'), type));
    types.add(type);
    addAll(causes, invalidForEach(path.child('type'), type, validateQualifiedName(type)));
    const statuses = ['False', 'True', 'Unknown'];
    if (!statuses.includes(status))
      causes.push(notSupported(path.child('status'), status, statuses));
    if ((condition.observedGeneration ?? 0) < 0) {
      const message = 'must be greater than or equal to zero';
      const generationPath = path.child('observedGeneration');
      causes.push(invalidValue(generationPath, condition.observedGeneration, message));
    }
    if (isBlank(lastTransitionTime)) causes.push(required(path.child('lastTransitionTime')));
    addAll(causes, validateReason(reason, path.child('reason')));
    if (condition.message.length > MESSAGE_LIMIT) {
      causes.push(tooLong(path.child('message'), MESSAGE_LIMIT));
    }
  }
  return causes;
}

function validateReason(reason: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (reason === '') {
    causes.push(required(path));
    return causes;
  }
  if (!new RegExp(`^${REASON}$`).test(reason)) {
    const examples = ['my_name', 'MY_NAME', 'MyName', 'ReasonA,ReasonB', 'ReasonA:ReasonB'];
    const list = examples.map((example) => `'${example}', `).join(' or ');
    const rule =
      'a condition reason must start with alphabetic character, optionally followed by a string ' +
      "of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_'";
    const message = `${rule} (e.g. ${list}regex used for validation is '${REASON}')`;
    causes.push(invalidValue(path, reason, message));
  }
  if (reason.length > REASON_LIMIT) causes.push(tooLong(path, REASON_LIMIT));
  return causes;
}
