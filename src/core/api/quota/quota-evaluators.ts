// The quota evaluators of all kinds.
import type { GroupResource } from '../meta/status-error.ts';
import { claimEvaluator } from './claim-evaluator.ts';
import { podEvaluator } from './pod-evaluator.ts';
import type { QuotaEvaluator } from './quota-evaluator.ts';
import { serviceEvaluator } from './service-evaluator.ts';

const evaluators: ReadonlyMap<string, QuotaEvaluator> = new Map([
  ['pods', podEvaluator],
  ['services', serviceEvaluator],
  ['persistentvolumeclaims', claimEvaluator],
  ['configmaps', countEvaluator('configmaps', 'configmaps')],
  ['resourcequotas', countEvaluator('resourcequotas', 'resourcequotas')],
  ['replicationcontrollers', countEvaluator('replicationcontrollers', 'replicationcontrollers')],
  ['secrets', countEvaluator('secrets', 'secrets')],
]);

const others = new Map<string, QuotaEvaluator>();

/** The evaluator of a namespaced resource; undefined for events, which no quota counts. */
export function quotaEvaluator({ group, resource }: GroupResource): QuotaEvaluator | undefined {
  if (resource === 'events' && (group === '' || group === 'events.k8s.io')) return undefined;
  const name = group === '' ? resource : `${resource}.${group}`;
  const known = evaluators.get(name) ?? others.get(name);
  if (known) return known;
  const evaluator = countEvaluator(name);
  others.set(name, evaluator);
  return evaluator;
}

/** Counts objects as `count/<resource>.<group>`, and by the older names `aliases`. */
function countEvaluator(qualified: string, ...aliases: readonly string[]): QuotaEvaluator {
  const names = [`count/${qualified}`, ...aliases];
  return {
    handles: ({ operation, subresource }) => operation === 'create' && subresource === '',
    tracks: (name) => names.includes(name),
    inScope: () => false,
    missing: () => undefined,
    usage: () => Object.fromEntries(names.map((name) => [name, '1'])),
  };
}
