// Recognizes the objects of our own kinds that have `stopped: true` (OS-208).
import type { KubernetesObject } from '../meta/object.ts';
import { isStopped } from './any-set.ts';
import { DATABASES_GROUP } from './operator-names.ts';

interface Stoppable extends KubernetesObject {
  readonly spec?: { readonly stopped?: boolean };
  readonly status?: { readonly runningSpec?: object };
}

const isStoppedDatabase = (object: KubernetesObject): boolean =>
  object.apiVersion?.startsWith(`${DATABASES_GROUP}/`) === true &&
  (object as Stoppable).spec?.stopped === true;

export const isStoppedObject = (object: KubernetesObject): boolean =>
  (object.kind === 'OrdinalSet' && isStopped(object)) || isStoppedDatabase(object);

/** The object without the field, if it is stopped. */
export function started<T extends KubernetesObject>(object: T): T {
  if (!isStoppedObject(object)) return object;
  const { stopped: _stopped, ...spec } = (object as Stoppable).spec ?? {};
  return { ...object, spec };
}

/** Gives a stopped MongoDB or Cassandra the spec from before its stop. */
export function withRunningSpec<T extends KubernetesObject>(object: T): T {
  const spec = isStoppedDatabase(object) && (object as Stoppable).status?.runningSpec;
  return spec ? { ...object, spec: { ...spec, stopped: true } } : object;
}
