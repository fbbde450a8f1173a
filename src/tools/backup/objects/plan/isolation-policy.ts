// The marks by which the namespace of an isolated copy is recognized.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';

/** The label of the objects that isolate a namespace. Its value is the name of the main policy. */
export const ISOLATION_LABEL = 'ordinal.dev/isolates';
/** The main NetworkPolicy of `restore --isolated`. */
export const REHEARSAL_POLICY = 'ordinal-isolated';

/** The names of the policies that let pods reach the API server begin with this. */
export const apiPolicyPrefix = (mainPolicy: string) => `${mainPolicy}-api-`;

export const isRehearsalPolicy = (object: KubernetesObject) =>
  object.kind === 'NetworkPolicy' &&
  nameOf(object) === REHEARSAL_POLICY &&
  object.metadata.labels?.[ISOLATION_LABEL] === REHEARSAL_POLICY;
