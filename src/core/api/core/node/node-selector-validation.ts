// Node selectors: in affinities of pods and of persistent volumes.
import type {
  NodeSelector,
  NodeSelectorRequirement,
  NodeSelectorTerm,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  forbidden,
  invalidForEach,
  invalidValue,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { validateLabelValue } from '../../meta/names.ts';
import { dnsSubdomain, qualifiedName, type Causes } from '../field-rules.ts';

/** Validates a node selector, which needs at least one term. */
export function validateNodeSelector(selector: NodeSelector, path: FieldPath): Causes {
  const terms = selector.nodeSelectorTerms ?? [];
  const termsPath = path.child('nodeSelectorTerms');
  const causes: StatusCause[] = [];
  if (terms.length === 0)
    causes.push(required(termsPath, 'must have at least one node selector term'));
  for (const [i, term] of terms.entries())
    addAll(causes, validateNodeTerm(term, termsPath.index(i)));
  return causes;
}

/**
 * Validates a node selector term. For a preferred term, pass `values: false` to skip the check of
 * label values.
 */
export function validateNodeTerm(
  term: NodeSelectorTerm,
  path: FieldPath,
  { values = true }: { values?: boolean } = {},
): Causes {
  const causes: StatusCause[] = [];
  for (const [i, requirement] of (term.matchExpressions ?? []).entries()) {
    addAll(
      causes,
      validateRequirement(requirement, path.child('matchExpressions').index(i), values),
    );
  }
  for (const [i, requirement] of (term.matchFields ?? []).entries()) {
    addAll(causes, validateFieldRequirement(requirement, path.child('matchFields').index(i)));
  }
  return causes;
}

function validateRequirement(
  { key = '', operator = '', values = [] }: Partial<NodeSelectorRequirement>,
  path: FieldPath,
  checkValues: boolean,
): Causes {
  const valuesPath = path.child('values');
  const causes: StatusCause[] = [];
  if (operator === 'In' || operator === 'NotIn') {
    if (values.length === 0) {
      causes.push(required(valuesPath, "must be specified when `operator` is 'In' or 'NotIn'"));
    }
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    const message = "may not be specified when `operator` is 'Exists' or 'DoesNotExist'";
    if (values.length > 0) causes.push(forbidden(valuesPath, message));
  } else if (operator === 'Gt' || operator === 'Lt') {
    if (values.length !== 1) {
      causes.push(
        required(valuesPath, "must be specified single value when `operator` is 'Lt' or 'Gt'"),
      );
    }
  } else
    causes.push(invalidValue(path.child('operator'), operator, 'not a valid selector operator'));
  addAll(causes, qualifiedName(key, path.child('key')));
  if (!checkValues) return causes;
  for (const [i, value] of values.entries()) {
    addAll(causes, invalidForEach(valuesPath.index(i), value, validateLabelValue(value)));
  }
  return causes;
}

function validateFieldRequirement(
  { key = '', operator = '', values = [] }: Partial<NodeSelectorRequirement>,
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  if (operator !== 'In' && operator !== 'NotIn') {
    causes.push(invalidValue(path.child('operator'), operator, 'not a valid selector operator'));
  } else if (values.length !== 1) {
    const message =
      "must be only one value when `operator` is 'In' or 'NotIn' for node field selector";
    causes.push(required(path.child('values'), message));
  }
  if (key !== 'metadata.name') {
    causes.push(invalidValue(path.child('key'), key, 'not a valid field selector key'));
    return causes;
  }
  for (const [i, value] of values.entries()) {
    addAll(causes, dnsSubdomain(value, path.child('values').index(i)));
  }
  return causes;
}

/** Converts a term to upstream's internal Go form, which error messages print. */
export function asInternalGoTerm(term: NodeSelectorTerm): object {
  const list = (requirements: NodeSelectorTerm['matchExpressions']) =>
    requirements?.map(({ key, operator, values }) => ({
      Key: key,
      Operator: operator,
      Values: values ?? null,
    })) ?? null;
  return { MatchExpressions: list(term.matchExpressions), MatchFields: list(term.matchFields) };
}
