// Validates the text fields of x-kubernetes-validations before the rules are compiled (API-1010).
import type { StatusCause, ValidationRule } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { invalidValue, notSupported, required, type FieldPath } from '../meta/field-errors.ts';
import { schemaAtPath } from './schema-path.ts';
import type { Schema } from './structural-schema.ts';

type Causes = readonly StatusCause[];

const REASONS = [
  'FieldValueDuplicate',
  'FieldValueForbidden',
  'FieldValueInvalid',
  'FieldValueRequired',
];
const NON_EMPTY = 'must be non-empty if specified';
const NO_BREAKS = 'must not contain line breaks';

/** Validates the rules of one schema. */
export function checkRuleTexts(schema: Schema, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [index, rule] of (schema['x-kubernetes-validations'] ?? []).entries()) {
    const at = path.child('x-kubernetes-validations').index(index);
    addAll(causes, checkRule(rule, at));
    addAll(causes, checkFieldPath(schema, rule, at.child('fieldPath')));
  }
  return causes;
}

function hasBreaks(text: string): boolean {
  return /[\n\r]/.test(text);
}

function isBlankText(text: string): boolean {
  return text !== '' && text.trim() === '';
}

function checkRule(rule: ValidationRule, path: FieldPath): Causes {
  const { message = '', messageExpression = '', reason } = rule;
  const text = (rule.rule ?? '').trim();
  const causes: StatusCause[] = [];
  if (text === '') causes.push(required(path.child('rule'), 'rule is not specified'));
  else if (isBlankText(message))
    causes.push(invalidValue(path.child('message'), message, NON_EMPTY));
  else if (hasBreaks(message.trim())) {
    causes.push(invalidValue(path.child('message'), message, NO_BREAKS));
  } else if (hasBreaks(text) && message.trim() === '') {
    const why = 'message must be specified if rule contains line breaks';
    causes.push(required(path.child('message'), why));
  }
  if (isBlankText(messageExpression)) {
    const why = 'messageExpression must be non-empty if specified';
    causes.push(required(path.child('messageExpression'), why));
  }
  if (reason !== undefined && !REASONS.includes(reason)) {
    causes.push(notSupported(path.child('reason'), reason, REASONS));
  }
  return causes;
}

function checkFieldPath(schema: Schema, rule: ValidationRule, path: FieldPath): Causes {
  const { fieldPath = '' } = rule;
  if (fieldPath === '') return [];
  const causes: StatusCause[] = [];
  if (isBlankText(fieldPath)) causes.push(invalidValue(path, fieldPath, NON_EMPTY));
  if (hasBreaks(fieldPath)) causes.push(invalidValue(path, fieldPath, NO_BREAKS));
  if (!schemaAtPath(fieldPath, schema).schema) {
    causes.push(invalidValue(path, fieldPath, 'must be a valid path'));
  }
  return causes;
}
