// Converts between the Events of events.k8s.io and core Events, which hold the same data under
// different field names.
import type { KubernetesObject } from '../meta/object.ts';
import { events } from '../resources.ts';
import type { StoredVersionConversion } from '../stored-version-conversion.ts';

/** Renamed fields: the events.k8s.io name, then the core name. */
const NAMES: readonly (readonly [shown: string, stored: string])[] = [
  ['regarding', 'involvedObject'],
  ['note', 'message'],
  ['deprecatedSource', 'source'],
  ['deprecatedFirstTimestamp', 'firstTimestamp'],
  ['deprecatedLastTimestamp', 'lastTimestamp'],
  ['deprecatedCount', 'count'],
  ['reportingController', 'reportingComponent'],
];
const toStored = new Map(NAMES);
const fromStored = new Map(NAMES.map(([shown, stored]) => [stored, shown]));

function renamed(
  object: KubernetesObject,
  names: ReadonlyMap<string, string>,
  apiVersion: string,
): KubernetesObject {
  const members = Object.entries(object).map(([name, value]) => [names.get(name) ?? name, value]);
  return { ...(Object.fromEntries(members) as unknown as KubernetesObject), apiVersion };
}

/** Core events always serialize the reporting fields; events.k8s.io omits them when empty. */
function withoutBlanks(event: KubernetesObject): KubernetesObject {
  const isBlank = ([name, value]: [string, unknown]) =>
    value === '' && (name === 'reportingController' || name === 'reportingInstance');
  const members = Object.entries(event).filter((member) => !isBlank(member));
  return Object.fromEntries(members) as unknown as KubernetesObject;
}

/** How events of events.k8s.io are stored. */
export const eventConversion: StoredVersionConversion = {
  stored: events,
  toStored: (object) => renamed(object, toStored, 'v1'),
  fromStored: (object) => withoutBlanks(renamed(object, fromStored, 'events.k8s.io/v1')),
};
