// The API server's rules for events of events.k8s.io: stricter than those of core events.
import { validateEventTextFields } from '../core/event-rules.ts';
import { immutable, isBlank, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { defineKind } from '../define-kind.ts';
import type { EventsV1Event, ObjectReference, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, GoStruct, invalidValue, required } from '../meta/field-errors.ts';
import { semanticEqual } from '../meta/json-equal.ts';

export const eventsV1EventRules = defineKind<EventsV1Event>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  createOnUpdate: true,
  fieldSelectors: {
    'regarding.kind': ({ regarding }) => regarding?.kind ?? '',
    'regarding.namespace': ({ regarding }) => regarding?.namespace ?? '',
    'regarding.name': ({ regarding }) => regarding?.name ?? '',
    'regarding.uid': ({ regarding }) => regarding?.uid ?? '',
    'regarding.apiVersion': ({ regarding }) => regarding?.apiVersion ?? '',
    'regarding.resourceVersion': ({ regarding }) => regarding?.resourceVersion ?? '',
    'regarding.fieldPath': ({ regarding }) => regarding?.fieldPath ?? '',
    reason: ({ reason }) => reason ?? '',
    reportingController: ({ reportingController }) => reportingController ?? '',
    type: ({ type }) => type ?? '',
  },
  validate(event) {
    const causes: StatusCause[] = [];
    addAll(causes, validateEventTextFields(asCoreEvent(event), 'reportingController'));
    addAll(causes, validateMetadata(event.metadata, { namespaced: true, nameRule: subdomainName }));
    addAll(causes, validateSeries(event));
    if (isBlank(event.eventTime)) causes.push(required(fieldPath('eventTime')));
    const { type = '' } = event;
    if (type !== 'Normal' && type !== 'Warning') {
      causes.push(invalidValue(fieldPath('type'), '', `has invalid value: ${type}`));
    }
    addAll(causes, validateDeprecated(event));
    return causes;
  },
  validateUpdate(event, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateEventTextFields(asCoreEvent(event), 'reportingController'));
    addAll(causes, validateMetadataUpdate(event.metadata, old.metadata));
    if (!semanticEqual(event.series, old.series)) addAll(causes, validateSeries(event));
    const before = new Map(fixedFields(old));
    for (const [field, value] of fixedFields(event)) {
      addAll(causes, immutable(value, before.get(field), fieldPath(field)));
    }
    return causes;
  },
});

function asCoreEvent(event: EventsV1Event): Parameters<typeof validateEventTextFields>[0] {
  const { regarding = {}, reportingController, note } = event;
  return {
    ...event,
    involvedObject: regarding,
    reportingComponent: reportingController,
    message: note,
  };
}

function validateSeries({ series }: EventsV1Event): Causes {
  if (!series) return [];
  const causes: StatusCause[] = [];
  if ((series.count ?? 0) < 2)
    causes.push(invalidValue('series.count', '', 'should be at least 2'));
  if (isBlank(series.lastObservedTime)) causes.push(required('series.lastObservedTime'));
  return causes;
}

/** The immutable fields, in upstream's order and with its internal names and forms. */
function fixedFields(event: EventsV1Event): readonly (readonly [string, unknown])[] {
  const { component = '', host = '' } = event.deprecatedSource ?? {};
  return [
    ['involvedObject', internalReference(event.regarding ?? {})],
    ['reason', event.reason ?? ''],
    ['message', event.note ?? ''],
    ['source', { Component: component, Host: host }],
    ['firstTimestamp', event.deprecatedFirstTimestamp],
    ['lastTimestamp', event.deprecatedLastTimestamp],
    ['count', event.deprecatedCount ?? 0],
    ['reason', event.reason ?? ''],
    ['type', event.type ?? ''],
    ['eventTime', event.eventTime],
    ['action', event.action ?? ''],
    ['related', event.related && internalReference(event.related)],
    ['reportingController', event.reportingController ?? ''],
    ['reportingInstance', event.reportingInstance ?? ''],
  ];
}

function internalReference(reference: ObjectReference): GoStruct {
  return new GoStruct({
    Kind: reference.kind ?? '',
    Namespace: reference.namespace ?? '',
    Name: reference.name ?? '',
    UID: reference.uid ?? '',
    APIVersion: reference.apiVersion ?? '',
    ResourceVersion: reference.resourceVersion ?? '',
    FieldPath: reference.fieldPath ?? '',
  });
}

/** New events must not set the deprecated fields of core events. */
function validateDeprecated(event: EventsV1Event): Causes {
  const unset = 'needs to be unset';
  const given: readonly (readonly [string, unknown])[] = [
    ['firstTimestamp', event.deprecatedFirstTimestamp],
    ['lastTimestamp', event.deprecatedLastTimestamp],
    ['count', event.deprecatedCount],
    ['source', event.deprecatedSource?.component ?? event.deprecatedSource?.host],
  ];
  const causes: StatusCause[] = [];
  for (const [field, value] of given) {
    if (value !== undefined && value !== null && value !== 0 && value !== '') {
      causes.push(invalidValue(fieldPath(field), '', unset));
    }
  }
  return causes;
}
