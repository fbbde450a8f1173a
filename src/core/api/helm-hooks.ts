// Tells the hooks of a Helm chart from the objects of its release.
import type { KubernetesObject } from './meta/object.ts';

/** The events at which Helm creates the object, such as `pre-upgrade`. Empty if it is no hook. */
export function hookEventsOf({ metadata }: KubernetesObject): string[] {
  const events: unknown = metadata.annotations?.['helm.sh/hook'];
  return typeof events === 'string'
    ? events.split(',').map((event) => event.trim().toLowerCase())
    : [];
}
