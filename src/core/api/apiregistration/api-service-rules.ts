// The rules for APIServices. A group version is served locally unless it names a Service.
import { dnsSubdomain, type Causes } from '../core/field-rules.ts';
import {
  pathSegmentName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import type {
  APIService,
  APIServiceSpec,
  APIServiceStatus,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateDns1035Label, validatePortNumber } from '../meta/names.ts';
import { simpleKind } from '../simple-kind.ts';

const SPEC = fieldPath('spec');
const HTTPS = 443;
const GROUP_PRIORITY_MAX = 20_000;
const VERSION_PRIORITY_MAX = 1000;
const CLUSTER_WIDE = { namespaced: false, nameRule: pathSegmentName };
const STATUSES = ['True', 'False', 'Unknown'];

export const apiServiceRules = simpleKind<APIService>({
  hasStatus: true,
  statusKeepsMetadata: true,
  unconditionalUpdate: false,
  nameRule: pathSegmentName,
  applyDefaults({ spec }) {
    if (spec?.service) spec.service.port ??= HTTPS;
  },
  initialStatus: ({ spec }, { now }) => initialApiServiceStatus(spec, now),
  prepareForUpdate(service, old, { now }) {
    const isLocal = service.spec?.service === undefined;
    if (isLocal === (old.spec?.service === undefined)) return;
    service.status = initialApiServiceStatus(service.spec, now);
  },
  check: validateService,
  validateUpdate(service, old) {
    return [
      ...validateMetadataUpdate(service.metadata, old.metadata),
      ...validateMetadata(service.metadata, CLUSTER_WIDE),
      ...validateService(service),
    ];
  },
  validateStatusUpdate({ status }) {
    const path = fieldPath('status', 'conditions');
    const causes: StatusCause[] = [];
    for (const [index, condition] of (status?.conditions ?? []).entries()) {
      if (STATUSES.includes(condition.status)) continue;
      causes.push(notSupported(path.index(index).child('status'), condition.status, STATUSES));
    }
    return causes;
  },
});

/**
 * Returns the status of a new or retargeted APIService. A local APIService is Available at once.
 * For a remote one, the status stays empty until its server has been probed.
 */
export function initialApiServiceStatus(
  spec: APIServiceSpec | undefined,
  now: string,
): APIServiceStatus {
  if (spec?.service) return {};
  const message = 'Local APIServices are always available';
  const verdict = { type: 'Available', status: 'True', reason: 'Local', message };
  return { conditions: [{ ...verdict, lastTransitionTime: now }] };
}

function validateService({ metadata, spec }: APIService): Causes {
  const given: Partial<APIServiceSpec> = spec ?? {};
  const { group = '', version = '' } = given;
  const causes: StatusCause[] = [];
  addAll(causes, validateName(metadata.name ?? '', `${version}.${group}`));
  if (group === '' && version !== 'v1') {
    const why = 'only v1 may have an empty group and it better be legacy kube';
    causes.push(required(SPEC.child('group'), why));
  }
  if (group !== '') addAll(causes, dnsSubdomain(group, SPEC.child('group')));
  addAll(causes, invalidForEach(SPEC.child('version'), version, validateDns1035Label(version)));
  const { groupPriorityMinimum: least = 0, versionPriority: priority = 0 } = given;
  addAll(causes, between(least, SPEC.child('groupPriorityMinimum'), GROUP_PRIORITY_MAX));
  addAll(causes, between(priority, SPEC.child('versionPriority'), VERSION_PRIORITY_MAX));
  addAll(causes, given.service ? validateReference(given) : validateLocal(given));
  return causes;
}

function validateName(name: string, expected: string): Causes {
  if (name === '' || name === expected) return [];
  const why = `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(expected)}`;
  return [invalidValue(fieldPath('metadata', 'name'), name, why)];
}

function between(value: number, path: FieldPath, max: number): Causes {
  if (value > 0 && value <= max) return [];
  return [invalidValue(path, value, `must be positive and less than ${max}`)];
}

function validateLocal({ caBundle = '', insecureSkipTLSVerify }: Partial<APIServiceSpec>): Causes {
  const causes: StatusCause[] = [];
  if (caBundle !== '') {
    const size = `${Buffer.from(caBundle, 'base64').length} bytes`;
    causes.push(
      invalidValue(SPEC.child('caBundle'), size, 'local APIServices may not have a caBundle'),
    );
  }
  if (insecureSkipTLSVerify === true) {
    const why = 'local APIServices may not have insecureSkipTLSVerify';
    causes.push(invalidValue(SPEC.child('insecureSkipTLSVerify'), true, why));
  }
  return causes;
}

function validateReference(spec: Partial<APIServiceSpec>): Causes {
  const { service, caBundle = '', insecureSkipTLSVerify } = spec;
  const { namespace = '', name = '', port = HTTPS } = service ?? {};
  const path = SPEC.child('service');
  const causes: StatusCause[] = [];
  if (namespace === '') causes.push(required(path.child('namespace')));
  if (name === '') causes.push(required(path.child('name')));
  const faults = validatePortNumber(port);
  if (faults.length > 0) {
    causes.push(invalidValue(path.child('port'), port, `port is not valid: ${faults.join(', ')}`));
  }
  if (insecureSkipTLSVerify === true && caBundle !== '') {
    const why = 'may not be true if caBundle is present';
    causes.push(invalidValue(SPEC.child('insecureSkipTLSVerify'), true, why));
  }
  return causes;
}
