// What Jobs and the job templates of CronJobs have in common.
import { domainPrefixedPath, nonNegative, type Causes } from '../core/field-rules.ts';
import { validatePodTemplate } from '../core/pod/pod-template-validation.ts';
import type { JobSpec, SuccessPolicy, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  invalidValue,
  notSupported,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateFailurePolicy, validateSuccessPolicy } from './job-policies.ts';

const MANAGED_BY_MAX = 63;
const INDEXED_MAX = 100_000;
const SOFT_LIMIT = 100_000;
const HIGH_LIMIT = 10_000;
const COUNTS = [
  'parallelism',
  'completions',
  'activeDeadlineSeconds',
  'backoffLimit',
  'ttlSecondsAfterFinished',
  'backoffLimitPerIndex',
  'maxFailedIndexes',
] as const;

/** Validates a Job spec, except for its selector. */
export function validateJobParts(spec: JobSpec, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const count of COUNTS) addAll(causes, nonNegative(spec[count], path.child(count)));
  if (spec.maxFailedIndexes !== undefined && spec.backoffLimitPerIndex === undefined) {
    causes.push(required(path.child('backoffLimitPerIndex'), 'when maxFailedIndexes is specified'));
  }
  addAll(causes, validateManagedBy(spec.managedBy, path.child('managedBy')));
  addAll(causes, validateMode(spec, path));
  if (spec.podFailurePolicy) {
    addAll(
      causes,
      validateFailurePolicy(spec, spec.podFailurePolicy, path.child('podFailurePolicy')),
    );
  }
  if (spec.successPolicy) {
    const policyPath = path.child('successPolicy');
    if (spec.completionMode === 'Indexed') {
      addAll(causes, validateSuccessPolicy(spec, spec.successPolicy, policyPath));
    } else {
      const shown = internalSuccessPolicy(spec.successPolicy);
      causes.push(invalidValue(policyPath, shown, 'requires indexed completion mode'));
    }
  }
  addAll(causes, validateReplacement(spec, path.child('podReplacementPolicy')));
  addAll(causes, validatePodTemplate(spec.template, path.child('template')));
  addAll(causes, validateRestartPolicy(spec, path.child('template', 'spec', 'restartPolicy')));
  return causes;
}

/** Converts a success policy to upstream's internal Go form, which error messages print. */
function internalSuccessPolicy({ rules }: SuccessPolicy): object {
  const Rules = rules?.map(({ succeededIndexes, succeededCount }) => ({
    SucceededIndexes: succeededIndexes ?? null,
    SucceededCount: succeededCount ?? null,
  }));
  return { Rules: Rules ?? null };
}

function validateManagedBy(manager: string | undefined, path: FieldPath): Causes {
  if (manager === undefined) return [];
  const causes: StatusCause[] = [];
  addAll(causes, domainPrefixedPath(manager, path));
  if (manager.length > MANAGED_BY_MAX) causes.push(tooLong(path, MANAGED_BY_MAX));
  return causes;
}

function validateMode(spec: JobSpec, path: FieldPath): Causes {
  const mode = spec.completionMode ?? 'NonIndexed';
  const causes: StatusCause[] = [];
  if (mode === 'Indexed') addAll(causes, validateIndexed(spec, path));
  else if (mode === 'NonIndexed') {
    for (const field of ['backoffLimitPerIndex', 'maxFailedIndexes'] as const) {
      const value = spec[field];
      if (value === undefined) continue;
      causes.push(invalidValue(path.child(field), value, 'requires indexed completion mode'));
    }
  } else causes.push(notSupported(path.child('completionMode'), mode, ['NonIndexed', 'Indexed']));
  return causes;
}

function validateIndexed(spec: JobSpec, path: FieldPath): Causes {
  const { completions, parallelism = 0, maxFailedIndexes } = spec;
  const causes: StatusCause[] = [];
  if (completions === undefined) {
    causes.push(required(path.child('completions'), 'when completion mode is Indexed'));
  }
  if (parallelism > INDEXED_MAX) {
    const message = `must be less than or equal to ${INDEXED_MAX} when completion mode is Indexed`;
    causes.push(invalidValue(path.child('parallelism'), parallelism, message));
  }
  const failedPath = path.child('maxFailedIndexes');
  if (maxFailedIndexes !== undefined && maxFailedIndexes > (completions ?? Infinity)) {
    causes.push(
      invalidValue(failedPath, maxFailedIndexes, 'must be less than or equal to completions'),
    );
  }
  if (maxFailedIndexes !== undefined && maxFailedIndexes > INDEXED_MAX) {
    causes.push(
      invalidValue(failedPath, maxFailedIndexes, `must be less than or equal to ${INDEXED_MAX}`),
    );
  }
  if ((completions ?? 0) <= SOFT_LIMIT || spec.backoffLimitPerIndex === undefined) return causes;
  const because =
    `must be less than or equal to ${HIGH_LIMIT} when completions are above ${SOFT_LIMIT} ` +
    'and used with backoff limit per index';
  if (maxFailedIndexes === undefined) {
    causes.push(required(failedPath, `must be specified when completions is above ${SOFT_LIMIT}`));
  }
  if (parallelism > HIGH_LIMIT) {
    causes.push(invalidValue(path.child('parallelism'), parallelism, because));
  }
  if (maxFailedIndexes !== undefined && maxFailedIndexes > HIGH_LIMIT) {
    causes.push(invalidValue(failedPath, maxFailedIndexes, because));
  }
  return causes;
}

function validateReplacement(spec: JobSpec, path: FieldPath): Causes {
  const policy = spec.podReplacementPolicy;
  const supported = spec.podFailurePolicy ? ['Failed'] : ['Failed', 'TerminatingOrFailed'];
  return policy !== undefined && !supported.includes(policy)
    ? [notSupported(path, policy, supported)]
    : [];
}

function validateRestartPolicy(spec: JobSpec, path: FieldPath): Causes {
  const policy = spec.template.spec?.restartPolicy ?? '';
  const causes: StatusCause[] = [];
  if (policy === '' || policy === 'Always') {
    causes.push(required(path, 'valid values: "OnFailure", "Never"'));
  } else if (policy !== 'OnFailure' && policy !== 'Never') {
    causes.push(notSupported(path, policy, ['OnFailure', 'Never']));
  } else if (spec.podFailurePolicy && policy !== 'Never') {
    const message = 'only "Never" is supported when podFailurePolicy is specified';
    causes.push(invalidValue(path, policy, message));
  }
  return causes;
}
