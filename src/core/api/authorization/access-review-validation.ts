// Validates SubjectAccessReviews and their variants (API-1106).
import type { Causes } from '../core/field-rules.ts';
import type {
  FieldSelectorAttributes,
  LabelSelectorAttributes,
  LocalSubjectAccessReview,
  NonResourceAttributes,
  ObjectMeta,
  ResourceAttributes,
  SelfSubjectAccessReview,
  SubjectAccessReview,
  SubjectAccessReviewSpec,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, invalidValue, required, type FieldPath } from '../meta/field-errors.ts';
import { validateExpression, validateOperator } from '../meta/labels.ts';
import type { StatusCause } from '../meta/status-error.ts';

const METADATA = fieldPath('metadata');
const SPEC = fieldPath('spec');

export function validateSelfAccessReview(review: SelfSubjectAccessReview): Causes {
  return [
    ...validateSubject(review.spec),
    ...validateResource(review.spec.resourceAttributes),
    ...validateMetadata(review.metadata, 'must be empty'),
  ];
}

export function validateAccessReview(review: SubjectAccessReview): Causes {
  return [...validateSpec(review.spec), ...validateMetadata(review.metadata, 'must be empty')];
}

export function validateLocalAccessReview({ metadata, spec }: LocalSubjectAccessReview): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateSpec(spec));
  const { namespace, ...rest } = metadata;
  if (!isEmpty(rest))
    causes.push(invalidValue(METADATA, metadata, 'must be empty except for namespace'));
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  const own = resource?.namespace ?? '';
  if (resource && own !== (namespace ?? '')) {
    const at = SPEC.child('resourceAttributes').child('namespace');
    causes.push(invalidValue(at, own, 'must match metadata.namespace'));
  }
  if (path) {
    const at = SPEC.child('nonResourceAttributes');
    causes.push(invalidValue(at, goPath(path), 'disallowed on this kind of request'));
  }
  return causes;
}

function validateSpec(spec: SubjectAccessReviewSpec): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateSubject(spec));
  if ((spec.user ?? '') === '' && (spec.groups ?? []).length === 0) {
    causes.push(
      invalidValue(SPEC.child('user'), '', 'at least one of user or group must be specified'),
    );
  }
  addAll(causes, validateResource(spec.resourceAttributes));
  return causes;
}

function validateSubject(
  spec: Pick<SubjectAccessReviewSpec, 'resourceAttributes' | 'nonResourceAttributes'>,
): Causes {
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  const causes: StatusCause[] = [];
  if (resource && path) {
    const why = 'cannot be specified in combination with resourceAttributes';
    causes.push(invalidValue(SPEC.child('nonResourceAttributes'), goPath(path), why));
  }
  if (!resource && !path) {
    const why = 'exactly one of nonResourceAttributes or resourceAttributes must be specified';
    causes.push(invalidValue(SPEC.child('resourceAttributes'), null, why));
  }
  return causes;
}

/** Upstream prints its internal Go type in errors. */
function goPath({ path = '', verb = '' }: NonResourceAttributes) {
  return { Path: path, Verb: verb };
}

function validateResource(resource: ResourceAttributes | undefined): Causes {
  const at = SPEC.child('resourceAttributes');
  const fields = at.child('fieldSelector');
  const causes: StatusCause[] = [];
  addAll(causes, validateSelector(resource?.fieldSelector, fields));
  for (const [index, one] of (resource?.fieldSelector?.requirements ?? []).entries()) {
    const path = fields.child('requirements').index(index);
    if ((one.key ?? '') === '') causes.push(required(path.child('key'), 'must be specified'));
    addAll(causes, known(validateOperator(one, path)));
  }
  const labels = at.child('labelSelector');
  addAll(causes, validateSelector(resource?.labelSelector, labels));
  for (const [index, one] of (resource?.labelSelector?.requirements ?? []).entries()) {
    addAll(causes, known(validateExpression(one, labels.child('requirements').index(index))));
  }
  return causes;
}

/** Unknown selector operators are allowed, because newer servers may know them. */
const known = (causes: StatusCause[]) =>
  causes.filter(({ field = '' }) => !field.endsWith('.operator'));

function validateSelector(
  selector: FieldSelectorAttributes | LabelSelectorAttributes | undefined,
  path: FieldPath,
): Causes {
  if (!selector) return [];
  const { rawSelector = '', requirements = [] } = selector;
  const causes: StatusCause[] = [];
  if (rawSelector !== '' && requirements.length > 0) {
    const why = 'may not specified at the same time as requirements';
    causes.push(invalidValue(path.child('rawSelector'), rawSelector, why));
  }
  if (rawSelector === '' && requirements.length === 0) {
    const why = `when ${path.toString()} is specified, requirements or rawSelector is required`;
    causes.push(required(path.child('requirements'), why));
  }
  return causes;
}

function validateMetadata(metadata: ObjectMeta, why: string): Causes {
  return !isEmpty(metadata) ? [invalidValue(METADATA, metadata, why)] : [];
}

function isEmpty(metadata: Partial<ObjectMeta>): boolean {
  return Object.entries(metadata).every(
    ([name, value]) => name === 'managedFields' || value === undefined || value === '',
  );
}
