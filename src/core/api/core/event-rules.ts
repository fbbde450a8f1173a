// The API server's rules for core events. Their checks are few, as in upstream.
import { defineKind } from '../define-kind.ts';
import type { Event, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, invalidValue, required } from '../meta/field-errors.ts';
import { dnsSubdomain, isBlank, qualifiedName, type Causes } from './field-rules.ts';
import { subdomainName } from './object-meta-validation.ts';

const SHORT_LIMIT = 128;
const MESSAGE_LIMIT = 1024;

export const eventRules = defineKind<Event>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  createOnUpdate: true,
  fieldSelectors: {
    'involvedObject.kind': ({ involvedObject }) => involvedObject?.kind ?? '',
    'involvedObject.namespace': ({ involvedObject }) => involvedObject?.namespace ?? '',
    'involvedObject.name': ({ involvedObject }) => involvedObject?.name ?? '',
    'involvedObject.uid': ({ involvedObject }) => involvedObject?.uid ?? '',
    'involvedObject.apiVersion': ({ involvedObject }) => involvedObject?.apiVersion ?? '',
    'involvedObject.resourceVersion': ({ involvedObject }) => involvedObject?.resourceVersion ?? '',
    'involvedObject.fieldPath': ({ involvedObject }) => involvedObject?.fieldPath ?? '',
    reason: ({ reason }) => reason ?? '',
    reportingComponent: ({ reportingComponent }) => reportingComponent ?? '',
    source: ({ source, reportingComponent }) => source?.component || (reportingComponent ?? ''),
    type: ({ type }) => type ?? '',
  },
  validate: validateEvent,
  validateUpdate: validateEvent,
});

function validateEvent(event: Event): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateEventTextFields(event));
  addAll(causes, dnsSubdomain(event.metadata.namespace ?? '', fieldPath('namespace')));
  return causes;
}

/**
 * Validates the events of both API groups. As upstream, errors use the core group's field names,
 * except for `reporterField`.
 */
export function validateEventTextFields(
  event: EventTexts,
  reporterField = 'reportingComponent',
): Causes {
  const namespace = event.metadata.namespace ?? '';
  const about = event.involvedObject?.namespace ?? '';
  const causes: StatusCause[] = [];
  if (!sameNamespace(event, namespace, about)) {
    const path = fieldPath('involvedObject', 'namespace');
    causes.push(invalidValue(path, about, 'does not match event.namespace'));
  }
  // An event without `eventTime` is validated as a legacy event.
  if (!isBlank(event.eventTime)) addAll(causes, validateNewStyle(event, reporterField));
  return causes;
}

type EventTexts = Pick<
  Event,
  | 'metadata'
  | 'involvedObject'
  | 'eventTime'
  | 'reportingComponent'
  | 'reportingInstance'
  | 'action'
  | 'reason'
  | 'message'
>;

/**
 * True if the event's namespace is valid for an object in the namespace `about`. Events about
 * cluster-scoped objects belong in `default`, or also in `kube-system` if they have an `eventTime`.
 */
function sameNamespace(event: Pick<Event, 'eventTime'>, namespace: string, about: string): boolean {
  const newStyle = !isBlank(event.eventTime);
  if (about !== '') return newStyle || namespace === about;
  if (namespace === 'default') return true;
  return newStyle ? namespace === 'kube-system' : namespace === '';
}

/** Validates an event that has an `eventTime`, which must name its reporter, action and reason. */
function validateNewStyle(event: EventTexts, reporterField: string): Causes {
  const reporter = event.reportingComponent ?? '';
  const reporterPath = fieldPath(reporterField);
  const causes: StatusCause[] = [];
  if (reporter === '') causes.push(required(reporterPath));
  addAll(causes, qualifiedName(reporter, reporterPath));
  for (const field of ['reportingInstance', 'action', 'reason'] as const) {
    const value = event[field] ?? '';
    if (value === '') causes.push(required(fieldPath(field)));
    if (value.length > SHORT_LIMIT) {
      causes.push(invalidValue(fieldPath(field), '', `can have at most ${SHORT_LIMIT} characters`));
    }
  }
  if ((event.message ?? '').length > MESSAGE_LIMIT) {
    causes.push(
      invalidValue(fieldPath('message'), '', `can have at most ${MESSAGE_LIMIT} characters`),
    );
  }
  return causes;
}
