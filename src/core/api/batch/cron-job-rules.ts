// The API server's rules for CronJobs.
import { isBlank, nonNegative, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { dropDisabledTemplateFields } from '../core/pod/disabled-fields.ts';
import { hostnameWarnings } from '../core/pod/pod-warnings.ts';
import { defineKind, specDiffers } from '../define-kind.ts';
import type { CronJob, CronJobSpec, JobTemplateSpec, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { scheduleFault } from './cron-schedule.ts';
import { jobTemplateDefaults, jobWarnings } from './job-rules.ts';
import { validateJobParts } from './job-validation.ts';

const SPEC = fieldPath('spec');
/**
 * The longest CronJob name. The controller appends an 11-character time suffix to form the names of
 * the Jobs.
 */
const NAME_MAX = 52;
const TIME_ZONE_WARNING =
  'cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see ' +
  'https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details';
const POLICIES = ['Allow', 'Forbid', 'Replace'];

export const cronJobRules = defineKind<CronJob>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: true,
  specChanged: specDiffers,
  applyDefaults(cronJob) {
    cronJob.spec ??= {} as CronJobSpec;
    const { spec } = cronJob;
    if (isBlank(spec.concurrencyPolicy)) spec.concurrencyPolicy = 'Allow';
    spec.suspend ??= false;
    spec.successfulJobsHistoryLimit ??= 3;
    spec.failedJobsHistoryLimit ??= 1;
    spec.jobTemplate ??= {};
    spec.jobTemplate.spec ??= { template: {} };
    jobTemplateDefaults(spec.jobTemplate.spec);
  },
  prepareForCreate({ spec }, context) {
    dropDisabledTemplateFields(spec?.jobTemplate.spec?.template, undefined, context);
  },
  prepareForUpdate({ spec }, old, context) {
    const before = old.spec?.jobTemplate.spec?.template;
    dropDisabledTemplateFields(spec?.jobTemplate.spec?.template, before, context);
  },
  validate({ metadata, spec }) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }));
    if (spec) addAll(causes, validateSpec(spec, undefined));
    const { name = '' } = metadata;
    if (name.length > NAME_MAX) {
      const message = `must be no more than ${NAME_MAX} characters`;
      causes.push(invalidValue(fieldPath('metadata', 'name'), name, message));
    }
    return causes;
  },
  validateUpdate({ metadata, spec }, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(metadata, old.metadata));
    if (spec) addAll(causes, validateSpec(spec, old.spec));
    return causes;
  },
  validateStatusUpdate({ metadata }, old) {
    return validateMetadataUpdate(metadata, old.metadata);
  },
  warnings({ metadata, spec }, old) {
    const changed = metadata.generation !== old?.metadata.generation;
    const job = changed ? spec?.jobTemplate.spec : undefined;
    const warnings = job ? jobWarnings(job, SPEC.child('jobTemplate', 'spec')) : [];
    if (old === undefined) return [...hostnameWarnings(metadata), ...warnings];
    if (spec?.schedule.includes('TZ') === true) warnings.push(TIME_ZONE_WARNING);
    return warnings;
  },
});

function validateSpec(spec: CronJobSpec, old: CronJobSpec | undefined): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateSchedule(spec, old));
  addAll(causes, nonNegative(spec.startingDeadlineSeconds, SPEC.child('startingDeadlineSeconds')));
  if (old === undefined || old.timeZone !== spec.timeZone) {
    addAll(causes, validateTimeZone(spec.timeZone, SPEC.child('timeZone')));
  }
  const policy = spec.concurrencyPolicy ?? '';
  const policyPath = SPEC.child('concurrencyPolicy');
  if (policy === '') causes.push(required(policyPath));
  else if (!POLICIES.includes(policy)) causes.push(notSupported(policyPath, policy, POLICIES));
  addAll(causes, validateTemplate(spec.jobTemplate, SPEC.child('jobTemplate', 'spec')));
  for (const limit of ['successfulJobsHistoryLimit', 'failedJobsHistoryLimit'] as const) {
    addAll(causes, nonNegative(spec[limit], SPEC.child(limit)));
  }
  return causes;
}

function validateSchedule(spec: CronJobSpec, old: CronJobSpec | undefined): Causes {
  const { schedule } = spec;
  const path = SPEC.child('schedule');
  const causes: StatusCause[] = [];
  if (isBlank(schedule)) {
    causes.push(required(path));
    return causes;
  }
  const fault = scheduleFault(schedule);
  if (fault !== undefined) causes.push(invalidValue(path, schedule, fault));
  if (!schedule.includes('TZ')) return causes;
  const known = old?.schedule.includes('TZ') === true;
  if (known && spec.timeZone === undefined) return causes;
  const message = known
    ? 'cannot use both timeZone field and TZ or CRON_TZ in schedule'
    : 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead';
  causes.push(invalidValue(path, schedule, message));
  return causes;
}

function validateTimeZone(zone: string | undefined, path: FieldPath): Causes {
  if (zone === undefined) return [];
  const causes: StatusCause[] = [];
  if (zone === '') {
    causes.push(invalidValue(path, zone, 'timeZone must be nil or non-empty string'));
    return causes;
  }
  const malformed = (part: string) =>
    ['.', '..'].includes(part) || part.startsWith('-') || !/^[A-Za-z.\-_0-9+]{1,14}$/.test(part);
  if (zone.split('/').some(malformed)) {
    causes.push(invalidValue(path, zone, `unknown time zone ${zone}`));
    return causes;
  }
  if (zone.toLowerCase() === 'local') {
    const message =
      'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones';
    causes.push(invalidValue(path, zone, message));
  }
  if (!isTimeZone(zone)) causes.push(invalidValue(path, zone, `unknown time zone ${zone}`));
  return causes;
}

function isTimeZone(zone: string): boolean {
  if (zone === 'Local') return true;
  try {
    new Intl.DateTimeFormat('en', { timeZone: zone });
    return true;
  } catch {
    return false;
  }
}

function validateTemplate({ spec }: JobTemplateSpec, path: FieldPath): Causes {
  if (!spec) return [];
  const causes: StatusCause[] = [];
  addAll(causes, validateJobParts(spec, path));
  if (spec.selector) {
    causes.push(
      invalidValue(path.child('selector'), spec.selector, '`selector` will be auto-generated'),
    );
  }
  if (spec.manualSelector === true) {
    causes.push(notSupported(path.child('manualSelector'), true, ['nil', 'false']));
  }
  return causes;
}
